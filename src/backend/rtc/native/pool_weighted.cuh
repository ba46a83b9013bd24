// Stratified sampling of negatives by weight; a node that is drawn again counts once.
struct Layers {};

class Draws {
 public:
  DEVICE bool prepare(const Batch& batch, const Item& item, Layers&) {
    cumulative_ = batch.cumulative;
    last_ = batch.nodes - 1;
    node_ = item.place;
    word_ = item.word;
    count = batch.negatives < batch.nodes ? static_cast<i32>(batch.negatives) : batch.nodes;
    return true;
  }
  DEVICE i32 draw(i32 i, Real& weight) const {
    const i32 found = place_of(i);
    weight = found == node_ || (i > 0 && place_of(i - 1) == found) ? 0 : 1;
    return found;
  }

  i32 count;
  static constexpr bool some_linked = true;

 private:
  DEVICE i32 place_of(i32 i) const {
    const double part = (i + mixed(word_ ^ mixed(i)) * 0x1p-32) / count * cumulative_[last_];
    i32 low = 0, high = last_;
    while (low < high) {
      const i32 middle = (low + high) / 2;
      if (cumulative_[middle] <= part) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  const double* cumulative_;
  i32 last_, node_;
  u32 word_;
};
