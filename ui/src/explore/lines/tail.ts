// Live tail over a websocket, with a bound on what is kept.
import { accessInDoubt, base, flatten, LokiError, ns, queryRange, tenant, type Entry } from '../../api';
import { nsToMs } from '../../time';
import { identityOf } from './pages';

// TailState is what a tail has to show. at is when it ended; forgotten are the lines that were too many to keep.
// gap is when its connection broke last, or 0. The store finds the lines of a break only by their timestamps, which may be of any
// age, so the page cannot know that it has them all.
export interface TailState { entries: Entry[]; dropped: number; forgotten: number; gap: number; status: 'connecting' | 'live' | 'ended'; reason: string; at: number }

const kept = 20000;
const first = 100, afterBreak = 1000; // lines of the past that a connection asks for
const overlap = 60e3; // milliseconds by which the lines of a break may be older than the newest line before it
const attempts = 40;

export class Tail {
  private socket?: WebSocket;
  private entries: Entry[] = [];
  private dropped = 0;
  private forgotten = 0;
  private serial = 0;
  private waiting?: number;
  private closed = false;
  private retries = 0;
  private gap = 0;
  // known has the lines that come once more after a break.
  private known = new Set<string>();
  private status: TailState['status'] = 'connecting';
  // shown is what the screen has, which a pause holds.
  private shown = { entries: this.entries, dropped: 0, forgotten: 0 };
  paused = false;

  constructor(private query: string, private changed: (s: TailState) => void) { this.tell('connecting', ''); this.connect(); }

  private connect() {
    const times = this.entries.map((e) => nsToMs(e.ts));
    // If the first connection has left out older lines, they must not come now as new ones.
    const start = Math.max(Math.min(Math.max(...times), Date.now()) - overlap, times.length < first ? 0 : Math.min(...times));
    this.known = new Set(this.entries.filter((_, i) => times[i] >= start).map(identityOf));
    const past = `limit=${this.gap ? afterBreak : first}${times.length ? `&start=${ns(start)}` : ''}`;
    const path = `${location.origin.replace(/^http/, 'ws')}${base}/loki/api/v1/tail?query=${encodeURIComponent(this.query)}&${past}&categorize_labels=true&read_requests=true`;
    // A browser cannot set headers on a websocket; the server takes the tenant from the parameter of the page's own.
    this.socket = new WebSocket(path + (tenant.get() ? `&tenant=${encodeURIComponent(tenant.get())}` : ''));
    let opened = false;
    this.socket.onopen = () => { opened = true; this.retries = 0; this.tell('live', ''); };
    this.socket.onmessage = (m) => this.frame(JSON.parse(m.data));
    this.socket.onclose = (e) => {
      if (this.closed) return;
      if (e.code === 1006 && this.retries < attempts) {
        if (!this.retries) this.gap = Date.now();
        // A browser does not say why a websocket was refused.
        dispatchEvent(new Event(accessInDoubt));
        if (!opened) this.checkQuery();
        this.retries++;
        clearTimeout(this.waiting);
        this.waiting = undefined;
        this.tell('connecting', '');
        setTimeout(() => { if (!this.closed) this.connect(); }, 1000 * Math.min(3, this.retries));
        return;
      }
      this.end(e.reason || (e.code === 1006 ? 'Connection lost' : `Connection closed with code ${e.code}`));
    };
  }

  // checkQuery ends the tail with the store's error if the store refuses the query itself.
  private async checkQuery() {
    const end = Date.now(), error = await queryRange({ query: this.query, start: end - 1, end, limit: 1 }, 'Source=ui').catch((e) => e);
    if (this.closed || !(error instanceof LokiError) || error.status !== 400) return;
    this.gap = 0;
    this.end(error.message.split('\n')[0]); // The other lines repeat the query.
  }

  private frame(f: any) {
    const all = flatten(f.streams ?? [], true).reverse();
    const unknown = this.known.size ? all.filter((e) => !this.known.has(identityOf(e))) : all;
    const fresh = unknown.map((e) => ({ ...e, id: `t${this.serial++}` }));
    this.dropped += f.dropped_entries?.length ?? 0;
    this.entries = [...fresh, ...this.entries];
    this.forgotten += Math.max(0, this.entries.length - kept);
    this.entries.length = Math.min(this.entries.length, kept);
    // Frames come faster than anybody reads: the screen is told ten times a second.
    this.waiting ??= window.setTimeout(() => { this.waiting = undefined; if (!this.paused) this.tell(this.status, ''); }, 100);
  }

  private tell(status: TailState['status'], reason: string) {
    this.status = status;
    if (!this.paused || status === 'ended') this.shown = { entries: this.entries, dropped: this.dropped, forgotten: this.forgotten };
    this.changed({ ...this.shown, gap: this.gap, status, reason, at: status === 'ended' ? Date.now() : 0 });
  }

  resume() { this.paused = false; this.tell(this.status, ''); }

  // end closes the connection, and what came in stays to be looked at; after stop nothing more is told.
  end(reason = '') { this.stop(); this.tell('ended', reason); }
  stop() { this.closed = true; clearTimeout(this.waiting); this.socket?.close(1000); }
}
