// The arguments of a step of embed_pools, and the choice of the node that a workgroup updates.
struct Batch {
  const Branch* branches;
  const Real* rows;
  Sum* sums;
  const i32* links;          // linked positions, grouped by node
  const i32* owners;         // for each link, the position of its node
  const double* cumulative;  // cumulative weights by position
  const i32* direct;  // for each link, 1 if it leads to a parent
  i32 nodes;
  u32 items, first, half, key, size;
  Real negatives, local, rate, power, scale, firm_pull, firm_push;
  Real fine;           // fixed-point scale of the rows' sums
  Real parent, rival;  // weight of the parent loss; weight of the other ancestors in that loss

  DEVICE explicit Batch(const Arguments& arguments) {
    char* work = static_cast<char*>(arguments.bindings[0]);
    const u32* words = arguments.words;
    branches = reinterpret_cast<const Branch*>(work);
    rows = reinterpret_cast<const Real*>(work + 256ULL * words[1]);
    sums = reinterpret_cast<Sum*>(work + 256ULL * words[2]);
    links = reinterpret_cast<const i32*>(work + 256ULL * words[3]);
    owners = reinterpret_cast<const i32*>(work + 256ULL * words[4]);
    cumulative = static_cast<const double*>(arguments.bindings[1]);
    direct = static_cast<const i32*>(arguments.bindings[2]);
    nodes = static_cast<i32>(words[0]);
    items = words[5];
    first = words[6];
    half = words[7];
    key = words[8];
    size = words[9];
    negatives = bitcast<f32>(words[10]);
    local = bitcast<f32>(words[11]);
    rate = bitcast<f32>(words[12]);
    power = bitcast<f32>(words[13]);
    scale = bitcast<f32>(words[14]);
    firm_pull = bitcast<f32>(words[15]);
    firm_push = bitcast<f32>(words[16]);
    fine = bitcast<f32>(words[17]);
    parent = bitcast<f32>(words[18]);
    rival = bitcast<f32>(words[19]);
  }
  DEVICE const Real* row(i32 place) const { return rows + static_cast<u64>(place) * kStride; }
  DEVICE Sum* sum(i32 place) const { return sums + static_cast<u64>(place) * (DIM + 1); }
};

DEVICE u32 mixed(u32 x) {
  x = (x ^ (x >> 16)) * 0x21F0AAADU;
  x = (x ^ (x >> 15)) * 0x735A2D97U;
  return x ^ (x >> 15);
}

// Element i of a random permutation of [0, count): a Feistel cipher on 2·half bits with cycle
// walking.
DEVICE u32 shuffled(u32 i, u32 count, u32 half, u32 key) {
  const u32 mask = (1U << half) - 1;
  do {
    u32 left = i >> half, right = i & mask;
    for (u32 round = 0; round < 4; ++round) {
      const u32 next = left ^ (mixed(right + key + round * 0x9E3779B9U) & mask);
      left = right;
      right = next;
    }
    i = (left << half) | right;
  } while (i >= count);
  return i;
}

// One training item: a node with all its links as positives, or with only one of them.
struct Item {
  i32 place;
  Branch branch;
  const i32* links;  // the node's links
  const i32* positives;
  i32 positive_count;
  u32 word;  // seed of its random numbers

  DEVICE Item(const Batch& batch, u32 number) {
    const u32 chosen = shuffled(number, batch.items, batch.half, batch.key);
    place = GROUPED ? static_cast<i32>(chosen) : batch.owners[chosen];
    branch = batch.branches[place];
    links = batch.links + branch.first;
    positives = GROUPED ? links : batch.links + chosen;
    positive_count = GROUPED ? branch.links : 1;
    word = batch.key ^ mixed(chosen + 0x632BE5ABU);
  }
  DEVICE bool is_linked(i32 other) const {
    for (i32 k = 0; k < branch.links; ++k) {
      if (links[k] == other) return true;
    }
    return false;
  }
};
