// Heights knows where the rows of a long list begin. Rows have the estimated height until they are measured. All it is asked
// takes steps as the logarithm of the number of rows, so that scrolling takes no longer in a long list.
export class Heights {
  // tree is a Fenwick tree over how much higher each row is than the estimate.
  private tree: Float64Array;
  private more: Float64Array;
  private top2: number;

  constructor(readonly n: number, readonly estimate: number) {
    this.tree = new Float64Array(n + 1);
    this.more = new Float64Array(n);
    this.top2 = n ? 2 ** Math.floor(Math.log2(n)) : 0;
  }

  // set returns by how much the row has become higher.
  set(i: number, height: number): number {
    const d = height - this.estimate - this.more[i];
    if (!d) return 0;
    this.more[i] += d;
    for (let k = i + 1; k <= this.n; k += k & -k) this.tree[k] += d;
    return d;
  }

  top(i: number): number {
    let sum = i * this.estimate;
    for (let k = i; k > 0; k -= k & -k) sum += this.tree[k];
    return sum;
  }

  // at returns the row that covers y, the last one if y is below it.
  at(y: number): number {
    let i = 0;
    for (let step = this.top2; step; step >>= 1) {
      const height = i + step <= this.n ? step * this.estimate + this.tree[i + step] : Infinity;
      if (height <= y) { i += step; y -= height; }
    }
    return Math.min(i, Math.max(0, this.n - 1));
  }
}
