// The largest distance from the origin on the hyperboloid (its "margin") is 40.
const L_MAX: f32 = 1.17692633e17;   // sinh 40, which is cosh 40
const L_EDGE: f32 = 1.17692745e17;  // L_MAX·(1 + 2^-20)
