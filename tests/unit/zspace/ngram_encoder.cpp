#include "spiraltorch/zspace/ngram_encoder.hpp"

#include <cmath>
#include <map>
#include <numeric>
#include <string>
#include <vector>

#include "check_error.hpp"
#include "spiraltorch/geometry/poincare_ball.hpp"
#include "spiraltorch/zspace/hypergrad.hpp"
#include "spiraltorch/zspace/language_wave_encoder.hpp"

using namespace spiraltorch;

namespace {

void check_direction(const Tensor& got, const std::vector<double>& want, double length = 1.0) {
  double squares = 0;
  for (const double v : want) squares += v * v;
  REQUIRE(got.shape() == Shape{1, std::int64_t(want.size())});
  for (std::size_t j = 0; j < want.size(); ++j) {
    CAPTURE(j);
    CHECK(got.at(0, std::int64_t(j)) ==
          doctest::Approx(length * want[j] / std::sqrt(squares)).epsilon(1e-6));
  }
}

double closeness(const NgramEncoder& e, const std::string& a, const std::string& b) {
  const std::vector<float> x = e.encode(a).data();
  const std::vector<float> y = e.encode(b).data();
  return std::inner_product(x.begin(), x.end(), y.begin(), 0.0);
}

// An encoder of a program's own: a text's bytes, few enough to lie in the ball.
class ByteEncoder final : public TextEncoder {
 public:
  ByteEncoder() : TextEncoder("ByteEncoder", -1.0) {}
  Tensor encode_z_space(std::string_view text, std::optional<std::int64_t> dim) const override {
    std::vector<float> out(text.begin(), text.end());
    for (float& v : out) v /= 1024;
    out.resize(std::size_t(dim.value_or(std::ssize(text))));
    return {1, std::ssize(out), std::span<const float>(out)};
  }
  std::shared_ptr<const TextEncoder> clone() const override {
    return std::make_shared<ByteEncoder>(*this);
  }
  std::string repr() const override { return "ByteEncoder()"; }
};

}  // namespace

// Sums of a Python program that follows the definition: FNV-1a, then MurmurHash3's last step.
TEST_CASE("n-gram hashes are stable across releases") {
  check_direction(NgramEncoder(4).encode("a"), {-6, 6, 4, 0});
  check_direction(NgramEncoder(16).encode("Spiral  torch"),
                  {-6, 0, -4, -6, -9, -5, -1, 10, -1, 0, 8, 0, -3, -2, 3, 3});
  check_direction(NgramEncoder(16).encode("Gr\xC3\xB6\xC3\x9F"
                                          "e 7 m\xC2\xB2"),
                  {0, 13, 3, 0, -9, -5, 6, -12, 3, 0, 6, -4, -6, -4, -10, 10});
  check_direction(NgramEncoder(8).encode("\xE6\x97\xA5\xE6\x9C\xAC"), {0, -3, 0, -10, 0, 0, 0, -4});
}

TEST_CASE("a point is the exponential map of the row") {
  for (const double curvature : {-1.0, -0.25, -1e-12, -1e12}) {
    const NgramEncoder e(64, curvature);
    const Tensor want = PoincareBall(curvature).expmap0(e.encode("coffee"));
    const Tensor got = e.encode_z_space("coffee");
    for (std::int64_t j = 0; j < 64; ++j) {
      CHECK(got.at(0, j) == doctest::Approx(want.at(0, j)).epsilon(2e-6));
    }
  }
  const NgramEncoder wide(64);
  CHECK(wide.encode_z_space("tea", 7).data() == NgramEncoder(7).encode_z_space("tea").data());
}

TEST_CASE("capital letters and white space make no difference, words do") {
  const NgramEncoder e(256);
  CHECK(e.encode("Coffee\tMAKERS ").data() == e.encode("coffee  makers").data());
  CHECK(e.encode("\xC3\x89T\xC3\x89").data() == e.encode("\xC3\xA9t\xC3\xA9").data());
  CHECK(e.encode("\xCE\xA3").data() == e.encode("\xCF\x82").data());
  CHECK(closeness(e, "coffee makers", "cofee maker") > 0.6);
  CHECK(closeness(e, "coffee makers", "tractor tyres") < 0.3);
}

TEST_CASE("every text has norm 1, short, blank and cancelled ones too") {
  for (const std::int64_t dim : {1, 2, 3, 64}) {
    const NgramEncoder e(dim);
    for (char a = ' '; a < 127; ++a) {
      for (const char* b : {"", "b", " ", "cd"}) {
        const std::string text = a + std::string(b);
        CAPTURE(text);
        REQUIRE(e.encode(text).norm().item() == doctest::Approx(1).epsilon(1e-6));
      }
    }
  }
  // The groups of "aii" and "acl" sum to 0: then the whole text's hash gives the sign.
  CHECK(NgramEncoder(1).encode("aii").item() == 1);
  CHECK(NgramEncoder(1).encode("acl").item() == -1);
}

TEST_CASE("an n-gram that many texts share weighs less") {
  // "b" holds the groups " b", "b " and " b "; of the texts two hold them, and all end in a space.
  const std::vector<std::string> texts{"b", "b", "c"};
  const NgramEncoder e(4096, -1.0, texts);
  const double known = std::log(5.0 / 3);
  const double rare = std::log(5.0 / 2);
  const double unseen = std::log(5.0);
  // Groups of "b c": 2 of b, 2 of c, and " b c", "b c", " c" and so on: by their texts.
  const std::map<std::string, double> weights{{" b", known}, {"b ", known},    {" c", rare},
                                              {"c ", rare},  {" b ", known},   {"b c", unseen},
                                              {" c ", rare}, {" b c", unseen}, {"b c ", unseen}};
  double squares = 0;
  for (const auto& [group, weight] : weights) squares += weight * weight;
  std::vector<double> got;
  for (const float v : e.encode("b c").data()) {
    if (v != 0) got.push_back(std::abs(v) * std::sqrt(squares));
  }
  std::vector<double> want;
  for (const auto& [group, weight] : weights) want.push_back(weight);
  std::sort(got.begin(), got.end());
  std::sort(want.begin(), want.end());
  REQUIRE(got.size() == want.size());  // nine groups, apart in 4,096 numbers
  for (std::size_t i = 0; i < got.size(); ++i) {
    CHECK(got[i] == doctest::Approx(want[i]).epsilon(1e-5));
  }
}

TEST_CASE("many texts become the rows of one tensor, of either encoder") {
  const std::vector<std::string> texts{"spiral", "a longer text", "s"};
  const NgramEncoder ngrams(32);
  const LanguageWaveEncoder waves(-1.0, 0.5);
  const ByteEncoder bytes;
  for (const TextEncoder* e : std::vector<const TextEncoder*>{&ngrams, &waves, &bytes}) {
    const std::int64_t width = e->dim().value_or(e == &waves ? 26 : 13);
    const Tensor rows = e->encode_rows(texts);
    REQUIRE(rows.shape() == Shape{3, width});
    const std::vector<Tensor> many = e->clone()->encode_many(texts, width);
    for (std::size_t i = 0; i < texts.size(); ++i) {
      CHECK(rows.row(std::int64_t(i)).data() == many[i].data());
    }
    CHECK(e->encode_rows(texts, 5).shape() == Shape{3, 5});
  }
}

TEST_CASE("encoders refuse invalid texts, widths and curvatures") {
  check_error(Errc::invalid_value, [] { (void)NgramEncoder(0); });
  check_error(Errc::invalid_shape, [] { (void)NgramEncoder(INT64_MAX); });
  check_error(Errc::curvature, [] { (void)NgramEncoder(4, 0.5); });
  const NgramEncoder e(4);
  check_error(Errc::empty_input, [&] { (void)e.encode(""); });
  check_error(Errc::empty_input, [&] { (void)e.encode_z_space(""); });
  check_error(Errc::invalid_value, [&] { (void)e.encode("a\xFF"); });
  check_error(Errc::invalid_value, [&] { (void)e.encode_z_space("a", 0); });
  check_error(Errc::empty_input, [&] { (void)e.encode_rows({}); });
  check_error(Errc::empty_input, [&] { (void)e.encode_many({}); });
  const std::vector<std::string> texts{"a", "", "\xFF"};
  check_error(Errc::invalid_value, [&] { (void)e.encode_rows({texts.data(), 1}, 0); });
  check_error(Errc::invalid_shape, [&] { (void)e.encode_rows(texts, INT64_MAX); });
  for (const auto& use : std::vector<std::function<void()>>{
           [&] { (void)e.encode_rows(texts); }, [&] { (void)e.encode_many(texts); },
           [&] { (void)NgramEncoder(4, -1.0, texts); },
           [&] { (void)LanguageWaveEncoder(-1.0, 0.5).encode_rows(texts); }}) {
    try {
      use();
      FAIL("accepted");
    } catch (const Error& error) {
      CHECK(error.code() == Errc::empty_input);
      CHECK(std::string(error.what()).find("text 1:") != std::string::npos);
    }
  }
  CHECK(e.repr() == "NgramEncoder(dim=4, curvature=-1)");
  CHECK(NgramEncoder(4, -2.0, {texts.data(), 1}).repr() ==
        "NgramEncoder(dim=4, curvature=-2, texts=1)");
}

TEST_CASE("a tape absorbs any encoder's text") {
  const NgramEncoder e(99);
  Hypergrad tape(-1.0, 0.1, 2, 4);
  tape.absorb_text(e, "spiral");
  CHECK(tape.gradient() == e.encode_z_space("spiral", 8).data());
  check_error(Errc::curvature_mismatch, [&] { tape.absorb_text(NgramEncoder(8, -2.0), "a"); });
}

TEST_CASE("an encoder is restored from its document frequencies") {
  const NgramEncoder encoder(32, -1.0, {"a", "a", "b"});
  NgramFrequencies found = encoder.frequencies();
  CHECK(found.texts == 3);
  std::map<std::int64_t, int> ngrams;  // by count; a letter has " a", "a " and " a "
  for (const auto& [hash, texts] : found.counts) ++ngrams[texts];
  CHECK((ngrams == std::map<std::int64_t, int>{{1, 3}, {2, 3}}));
  CHECK(NgramEncoder::from_frequencies(32, -1.0, found).encode("a b").data() ==
        encoder.encode("a b").data());
  found.texts = 1;
  check_error(Errc::invalid_value, [&] { (void)NgramEncoder::from_frequencies(32, -1.0, found); });
}
