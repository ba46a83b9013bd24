#include "dataset.hpp"

#include <memory>
#include <set>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/data/sources.hpp>
#include <spiraltorch/tensor/samples.hpp>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "batches.hpp"
#include "dimensions.hpp"
#include "rank.hpp"
#include "train_rows.hpp"

using st::DataLoader;
using st::Sample;
using st::Tensor;

namespace {

// One epoch as Python holds it. Its end joins the producer with the interpreter lock released.
class PyDataIterator : NonCopyable {
 public:
  PyDataIterator(st::DataIterator batches, std::vector<CalledObject> functions)
      : batches_(std::move(batches)), functions_(std::move(functions)) {
    live().insert(this);
  }
  ~PyDataIterator() {
    live().erase(this);
    const Unlock unlock;
    batches_.reset();
  }

  nb::typed<nb::tuple, Tensor, nb::ellipsis> next() {
    std::optional<st::Batch> batch;
    try {
      batch = unlocked([this] { return batches_->next(); });
    } catch (nb::python_error& error) {
      if (!error.matches(PyExc_StopIteration)) throw;
      nb::raise_from(error, PyExc_RuntimeError,
                     "[DataLoader] a function of map or from_arrow raised StopIteration: check its "
                     "calls of next(), or shorten the epoch with take()");
    }
    if (!batch) throw nb::stop_iteration();
    return batch_for_python(*std::move(batch));
  }

  [[nodiscard]] std::vector<CalledObject>& functions() { return functions_; }

  void close() {
    const Unlock unlock;
    batches_->close();
  }

  // Before the interpreter ends: no producer may wait for its lock afterwards.
  static void close_all() {
    // A daemon thread keeps what it works on, which is no leak.
    if (nb::len(nb::module_::import_("threading").attr("enumerate")()) > 1) {
      nb::set_leak_warnings(false);
    }
    std::vector<st::DataIterator> open;
    for (const PyDataIterator* one : live()) open.push_back(*one->batches_);
    const Unlock unlock;
    for (st::DataIterator& one : open) one.close();
    open.clear();
  }

 private:
  // Guarded by the interpreter lock.
  static std::set<PyDataIterator*>& live() {
    static std::set<PyDataIterator*> iterators;
    return iterators;
  }

  std::optional<st::DataIterator> batches_;
  std::vector<CalledObject> functions_;
};

std::vector<CalledObject>& functions_of(PyDataIterator& x) { return x.functions(); }
std::vector<CalledObject>& functions_of(PyDataLoader& x) { return x.functions; }

template <class T>
int traverse(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  if (!nb::inst_ready(self)) return 0;
  for (const CalledObject& f : functions_of(*nb::inst_ptr<T>(self))) Py_VISIT(f.object());
  return 0;
}

template <class T>
int clear(PyObject* self) {
  std::vector<CalledObject> gone;
  if (nb::inst_ready(self)) gone.swap(functions_of(*nb::inst_ptr<T>(self)));
  return 0;
}

// What the garbage collector needs.
template <class T>
PyType_Slot slots[] = {{Py_tp_traverse, reinterpret_cast<void*>(&traverse<T>)},
                       {Py_tp_clear, reinterpret_cast<void*>(&clear<T>)},
                       {0, nullptr}};

// (input, target) or (input, target, weight) of a caller's sequence. With `has_numbers`, an input
// that is a vector has a number for each sample, and otherwise it is one row.
Sample sample_of(const char* op, nb::handle object, bool has_numbers = false) {
  const bool sequence = PyTuple_Check(object.ptr()) != 0 || PyList_Check(object.ptr()) != 0;
  const std::size_t size = sequence ? nb::len(object) : 0;
  bool fits = size == 2 || size == 3;
  const auto is_number = [](nb::handle x) { return PyNumber_Check(x.ptr()) != 0; };
  for (std::size_t i = 0; fits && i < size; ++i) {
    fits = is_array_like(object[i]) || (i > 0 && is_number(object[i]));
  }
  if (!fits) {
    raise_type_error("[", op, "] sample: got ", nb::type_name(object.type()).c_str(),
                     ", expected a pair (input, target) of tensors, or with a weight "
                     "as third");
  }
  const auto part = [op](nb::handle x) {
    return is_array_like(x) ? *try_tensor_like(x)
                            : with_ndim(st::Tensor::full(1, 1, number(op, x), st::kOnHost), 0);
  };

  // A number is a flat target, and so is a vector with a number for each row of a matrix.
  Tensor input = part(object[0]), target = part(object[1]);
  const bool has_rows = ndim_of(input) == 2 || (has_numbers && ndim_of(input) > 0);
  const bool is_flat =
      ndim_of(target) == 0 ||
      (ndim_of(target) == 1 && (has_rows ? target.size() == st::detail::sample_count(input)
                                         : ndim_of(input) > 2 && target.size() == 1));
  Sample out{has_numbers ? as_samples(std::move(input)) : as_rows(std::move(input)),
             is_flat ? flat_column(std::move(target)) : as_rows(std::move(target))};
  if (size == 3) out.weight = as_samples(part(object[2]));
  out.lengths = lengths_of_batch(object);
  return out;
}

using Samples = nb::typed<nb::iterable,
                          Said<"collections.abc.Sequence[spiraltorch.typing.TensorLike | float]">>;

PyDataLoader from_vec(const Samples& samples) {
  std::vector<Sample> out;
  for (nb::handle sample : samples) out.push_back(sample_of("from_vec", sample));
  return {st::dataset::from_vec(std::move(out))};
}

using SampleFunction =
    Given<"collections.abc.Callable[[Tensor, Tensor], collections.abc.Sequence[Tensor]]">;

PyDataLoader mapped(const char* op, DataLoader (DataLoader::*adapt)(st::SampleMap) const,
                    const PyDataLoader& d, nb::handle fn) {
  if (PyCallable_Check(fn.ptr()) == 0) raise_type_error("[", op, "] fn: expected a callable");
  PyDataLoader out{d.loader, d.functions};
  const CalledObject function(nb::borrow(fn));
  out.functions.push_back(function);
  const bool is_batch = adapt == &DataLoader::map_batches;
  out.loader = (d.loader.*adapt)([op, slot = function.slot(), is_batch](Sample sample) {
    const Lock lock;
    const nb::object f = nb::borrow(slot->object);
    if (!f.is_valid())
      throw std::runtime_error("[map] the loaders of this function no longer exist");
    const bool was_number = st::detail::is_flat_column(sample.input);
    Sample result =
        sample_of(op, f(std::move(sample.input), std::move(sample.target)), is_batch || was_number);

    // One sample's number may have become a row of features.
    if (!is_batch && st::detail::is_flat_column(result.input) && result.input.size() > 1) {
      result.input = as_rows(std::move(result.input));
    }
    return result;
  });
  return out;
}

PyDataLoader map(const PyDataLoader& d, SampleFunction fn) {
  return mapped("map", &DataLoader::map, d, fn);
}

PyDataLoader map_batches(const PyDataLoader& d, SampleFunction fn) {
  return mapped("map_batches", &DataLoader::map_batches, d, fn);
}

// Pickled: settings, whether each row of the only sample is one, samples, and functions. Those
// of `map_batches` are wrapped in a tuple.
using AnyList = nb::typed<nb::list, nb::any>;
using LoaderState = std::tuple<std::string, bool, AnyList, AnyList>;

LoaderState loader_state(const PyDataLoader& d) {
  const st::DataLoader::Parts parts = unlocked([&d] { return d.loader.parts(); });
  nb::list samples;
  for (const Sample& s : parts.samples) {
    samples.append(s.weight ? nb::make_tuple(s.input, s.target, *s.weight)
                            : nb::make_tuple(s.input, s.target));
  }
  nb::list functions;  // the last ones: a source may call others
  const std::size_t first_of_batches = d.functions.size() - parts.batch_maps;
  for (std::size_t i = first_of_batches - parts.maps; i < d.functions.size(); ++i) {
    const nb::object f = nb::borrow(d.functions[i].object());
    functions.append(i < first_of_batches ? f : nb::object(nb::make_tuple(f)));
  }
  return {parts.settings, parts.by_row, samples, functions};
}

void set_loader_state(PyDataLoader& self, const LoaderState& state) {
  const auto& [settings, by_row, samples, functions] = state;
  st::DataLoader::Parts parts{.by_row = by_row, .settings = settings};
  for (const nb::handle sample : samples) {
    // A stored target is a vector only if it was a flat column, whatever its input's rows.
    parts.samples.push_back(sample_of("DataLoader", sample, by_row));
    parts.samples.back().target = samples_in("DataLoader", nb::object(sample[1]));
  }
  const st::DataLoader loader = st::DataLoader::from_parts(parts);
  auto out = std::make_unique<PyDataLoader>(PyDataLoader{loader.batched(1)});
  for (const nb::handle f : functions) {
    out = std::make_unique<PyDataLoader>(nb::isinstance<nb::tuple>(f)
                                             ? map_batches(*out, SampleFunction(nb::object(f[0])))
                                             : map(*out, SampleFunction(f)));
  }
  out->loader = out->loader.batched(loader.batch_size(), loader.drop_last());
  out->loader.set_epoch(static_cast<std::int64_t>(loader.epoch()));
  new (&self) PyDataLoader(*out);
}

std::int64_t length(const PyDataLoader& d) {
  const auto batches = unlocked([&] { return d.loader.num_batches(); });
  if (!batches) throw nb::type_error("[len] the source has no length");
  return *batches;
}

// The adapted loader, with the functions of the one before.
PyDataLoader with(const PyDataLoader& d, DataLoader loader) {
  return {std::move(loader), d.functions};
}

void bind_iterator(nb::module_& m) {
  nb::class_<PyDataIterator>(
      m, "DataIterator",
      "The batches of one epoch, (input, target) each, or (input, target, weight) "
      "where rows are weighted.",
      nb::type_slots(slots<PyDataIterator>))
      .def(
          "__iter__", [](nb::handle self)->Result<"DataIterator"> { return nb::borrow(self); })
      .def("__next__", &PyDataIterator::next)
      .def("close", &PyDataIterator::close,
           "Ends the epoch; no thread of it is left when this returns.");
  nb::module_::import_("atexit").attr("register")(nb::cpp_function(&PyDataIterator::close_all));
}

void bind_adapters(nb::class_<PyDataLoader>& c) {
  const auto by_count = [&c](const char* name, DataLoader (DataLoader::*adapt)(std::int64_t) const,
                             const char* argument, const char* doc) {
    const auto call = [=](const PyDataLoader& d, GivenInteger n) {
      return with(d, (d.loader.*adapt)(integer(name, argument, n)));
    };
    c.def(name, call, nb::arg(argument), doc);
  };
  c.def(
      "shuffle",
      [](const PyDataLoader& d, GivenInteger seed, GivenInteger window) {
        if (PyBool_Check(seed.ptr())) {
          throw nb::type_error(
              "[shuffle] seed: got a bool, expected an integer. To keep the order, leave out "
              "shuffle");
        }
        std::optional<std::int64_t> size;
        if (!window.is_none()) size = integer("shuffle", "window", window);
        return with(d, d.loader.shuffle(word("shuffle", "seed", seed), size));
      },
      "seed"_a, "window"_a = nb::none(),
      "A new order each epoch, from seed and epoch alone; with a window, by a buffer of so many.");
  by_count("take", &DataLoader::take, "n", "The first n samples.");
  by_count("skip", &DataLoader::skip, "n", "All samples but the first n.");
  c.def(
      "split",
      [](const PyDataLoader& d, GivenNumber fraction, GivenInteger seed) {
        std::optional<std::uint64_t> value;
        if (!seed.is_none()) value = word("split", "seed", seed);
        auto [first, rest] = d.loader.split(number("split", fraction), value);
        return std::pair(with(d, std::move(first)), with(d, std::move(rest)));
      },
      "fraction"_a, "seed"_a = nb::none(),
      "The first fraction·len samples and the others; with a seed, after a permutation.");
  c.def(
      "holdout",
      [](const PyDataLoader& d, GivenNumber share, GivenInteger seed,
         std::optional<bool> stratify) {
        const double part = number("holdout", share);
        const std::uint64_t value = word("holdout", "seed", seed);
        auto parts = unlocked([&] { return d.loader.holdout(part, value, stratify); });
        return std::pair(with(d, std::move(parts.first)), with(d, std::move(parts.second)));
      },
      "share"_a, "seed"_a = 0, "stratify"_a = nb::none(),
      "The rest, and round(share·len) samples drawn by the seed for validation, the same in every "
      "epoch. stratify keeps the class proportions; by default it does so where targets are "
      "integers, few of them unique.");
  c.def(
      "shard",
      [](const PyDataLoader& d, GivenInteger rank, GivenInteger world, bool even) {
        return with(d, d.loader.shard(integer("shard", "rank", rank),
                                      integer("shard", "world", world), even));
      },
      "rank"_a, "world"_a, "even"_a = false,
      "Takes the positions rank, rank + world, … With `even`, up to world - 1 samples at the end "
      "are left out, so that all ranks have equally many batches, as a loop with `apply_step` "
      "needs.");
  c.def("map", map, "fn"_a,
        "Applies fn(input, target) -> (input, target) to each sample, as a batch of one. A weight "
        "stays, unless "
        "fn returns one as third. It must precede `batched`.");
  c.def("map_batches", map_batches, "fn"_a,
        "Applies fn(inputs, targets) -> (inputs, targets) when a batch is drawn. The weights stay, "
        "unless fn returns others as third.");
  c.def(
      "batched",
      [](const PyDataLoader& d, GivenInteger n, bool drop_last) {
        return with(d, d.loader.batched(integer("batched", "n", n), drop_last));
      },
      "n"_a, "drop_last"_a = false, "Batches of n samples.");
  by_count("prefetch", &DataLoader::prefetch, "depth",
           "A thread makes at most depth + 1 batches ahead; 0: none.");
}

void bind_loader(nb::module_& m) {
  auto c =
      nb::class_<PyDataLoader>(m, "DataLoader",
                               "Samples in an order, in batches. Immutable: an adapter returns "
                               "a new loader that shares the source.",
                               nb::type_slots(slots<PyDataLoader>));
  bind_adapters(c);
  c.def("__len__", length);
  c.def(
      "num_samples", [](const PyDataLoader& d) { return d.loader.num_samples(); }, Unlocked(),
      "Number of samples, None for a source without a length.");
  c.def(
      "num_batches", [](const PyDataLoader& d) { return d.loader.num_batches(); }, Unlocked(),
      "Number of batches, as `len` gives it, but None for a source without a length.");
  c.def(
      "known_num_batches", [](const PyDataLoader& d) { return d.loader.known_num_batches(); },
      Unlocked(), "The same, but None where that would read a file: for progress.");
  c.def(
      "is_empty", [](const PyDataLoader& d) { return d.loader.is_empty(); }, Unlocked(),
      "Whether there is no sample.");
  c.def_prop_ro(
      "batch_size", [](const PyDataLoader& d) { return d.loader.batch_size(); },
      "Samples of a batch.");
  c.def_prop_ro(
      "drop_last", [](const PyDataLoader& d) { return d.loader.drop_last(); },
      "Whether a last, smaller batch is left out.");
  c.def_prop_ro(
      "prefetch_depth", [](const PyDataLoader& d) { return d.loader.prefetch_depth(); },
      "Batches of the queue; 0: none.");
  c.def(
      "set_epoch",
      [](const PyDataLoader& d, GivenInteger epoch) {
        d.loader.set_epoch(integer("set_epoch", "epoch", epoch));
      },
      "epoch"_a, "Sets the epoch counter, for resuming a training.");
  c.def_prop_ro(
      "epoch", [](const PyDataLoader& d) { return d.loader.epoch(); },
      "The epoch that the next iter() takes.");
  c.def("__iter__",
        [](const PyDataLoader& d) { return new PyDataIterator(d.loader.iter(), d.functions); });
  c.def(
      "at_epoch",
      [](const PyDataLoader& d, GivenInteger epoch) {
        return new PyDataIterator(d.loader.at_epoch(integer("at_epoch", "epoch", epoch)),
                                  d.functions);
      },
      "epoch"_a, "The batches of an epoch, the counter untouched.");
  c.def("__repr__", [](const PyDataLoader& d) { return d.loader.repr(); }, Unlocked());
  c.def("__getstate__", loader_state);
  c.def("__setstate__", set_loader_state);
}

}  // namespace

void bind_dataset(nb::module_& m) {
  bind_iterator(m);
  bind_loader(m);
  m.def("from_vec", from_vec, "samples"_a,
        "A loader over pairs (input, target) of tensors, or triples with a weight. An input of "
        "several rows is a sequence, and a batch packs these rows. Inputs of three or more axes, "
        "such as images, are stacked with their targets.");
  m.def(
      "from_tensors",
      [](GivenTensor inputs, GivenTensor targets, GivenTensor weights) {
        std::optional<Tensor> counts;
        if (!weights.is_none()) counts = samples_in("from_tensors", weights);
        return PyDataLoader{st::dataset::from_tensors(samples_in("from_tensors", inputs),
                                                      samples_in("from_tensors", targets), counts)};
      },
      "inputs"_a, "targets"_a, nb::kw_only(), "weights"_a = nb::none(),
      "A loader that cuts `inputs` and `targets` along their first axis, and keeps the others. "
      "`weights` are numbers >= 0, which say how much each sample counts in the loss.");
}
