// Negative sampling. Half of the negatives are uniform, and half come from the layers of the tree
// around the node, equally from each layer. Nodes of a layer have equal probability, and are drawn
// by systematic sampling.
constexpr i32 kLayers = 64;  // the nearest layers; one more holds all other nodes

// The nodes that a layer adds to the previous layer: positions [first, before) and [after, end).
struct Layer {
  i32 first, before, after, end;
  double begin;          // cumulative probability of all earlier nodes
  double chance, apart;  // inclusion probability of each node, and its inverse
  Real weight;
  DEVICE i32 size() const { return before - first + end - after; }
};

struct Layers {
  Layer all[kLayers + 1];
  i32 count;
};

// Finds the layers of the tree around the item's node. Only one thread calls this.
DEVICE void find_layers(const Batch& batch, const Item& item, Layers& layers) {
  i32 count = 0, from = item.place, to = item.place + 1, top = item.place;
  Branch branch = item.branch;
  for (;;) {
    if (branch.end - top > to - from) {
      layers.all[count++] = {top, from, to, branch.end, 0, 0, 0, 0};
    }
    from = top;
    to = branch.end;
    if (branch.above < 0 || count == kLayers) break;
    top = branch.above;
    branch = batch.branches[top];
  }
  if (batch.nodes > to - from) layers.all[count++] = {0, from, to, batch.nodes, 0, 0, 0, 0};
  layers.count = count;
}

class Draws {
 public:
  // Called by all threads. Returns false if every node is linked to this one, so that there is no
  // negative.
  DEVICE bool prepare(const Batch& batch, const Item& item, Layers& layers) {
    if (threadIdx.x == 0) find_layers(batch, item, layers);
    __syncthreads();
    layers_ = layers.all;
    last_ = layers.count - 1;
    // Skip a layer's first node, an ancestor, if linked. Training on edges alone may not link it.
    for (i32 i = threadIdx.x; i <= last_; i += WG) {
      Layer& layer = layers_[i];
      if (layer.first < layer.before && item.is_linked(layer.first)) ++layer.first;
    }
    __syncthreads();
    i32 places = 0, filled = 0;
    for (i32 i = 0; i <= last_; ++i) {
      places += layers_[i].size();
      filled += layers_[i].size() > 0 ? 1 : 0;
    }
    // Count the linked nodes that remain within the layers.
    const i32 linked = item.branch.links - (batch.nodes - 1 - places);
    const i32 strangers = places - linked;
    if (strangers <= 0) return false;
    some_linked = linked > 0;
    const double negatives = batch.negatives, local = batch.local;
    for (i32 i = threadIdx.x; i <= last_; i += WG) {
      Layer& layer = layers_[i];
      const double each = 1.0 / (static_cast<double>(filled) * max(1, layer.size()));
      const double chance = min(1.0, 0.5 * negatives / places + 0.5 * negatives * each);
      layer.chance = places <= negatives ? 1.0 : chance;
      layer.apart = 1.0 / layer.chance;
      layer.weight =
          static_cast<Real>(((negatives - local) / strangers + local * each) * layer.apart);
    }
    __syncthreads();
    for (i32 i = threadIdx.x; i <= last_; i += WG) {
      double begin = 0.0;
      for (i32 k = 0; k < i; ++k) begin += layers_[k].chance * layers_[k].size();
      layers_[i].begin = begin;
    }
    __syncthreads();
    const Layer& outer = layers_[last_];
    ahead_ = mixed(item.word) * 0x1p-32;
    const double chances = outer.begin + outer.chance * outer.size();
    count = max(0, static_cast<i32>(ceil(chances - ahead_)));
    return true;
  }

  // Returns the position of sample i of `count`; `weight` is the number of negatives it represents.
  DEVICE i32 draw(i32 i, Real& weight) const {
    const double tooth = ahead_ + i;
    i32 l = 0;
    while (l < last_ && layers_[l + 1].begin <= tooth) ++l;
    const Layer& layer = layers_[l];
    const i32 found = static_cast<i32>((tooth - layer.begin) * layer.apart);
    const i32 at = max(0, min(found, layer.size() - 1));
    const i32 inner = layer.before - layer.first;
    weight = layer.weight;
    return at < inner ? layer.first + at : layer.after + at - inner;
  }

  i32 count;
  bool some_linked;  // whether samples may be linked to the node

 private:
  Layer* layers_;
  i32 last_;
  double ahead_;  // offset of the first sample, as a fraction of the sampling interval
};
