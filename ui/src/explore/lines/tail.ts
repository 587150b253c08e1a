// Live tail over a websocket, with a bound on what is kept.
import { accessInDoubt, base, flatten, tenant, type Entry } from '../../api';
import { identityOf } from './pages';

// TailState is what a tail has to show. at is when it ended; forgotten are the lines that were too many to keep.
// gap says that more lines came during a broken connection than the store sends afterwards.
export interface TailState { entries: Entry[]; dropped: number; forgotten: number; gap: boolean; status: 'connecting' | 'live' | 'ended'; reason: string; at: number }

const kept = 20000;
const first = 100, afterBreak = 1000; // lines of the past that a connection asks for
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
  private gap = false;
  // After a break the tail asks for the lines from the newest one on. resumed has the lines of that instant, which come once
  // more, and counts the other lines that come before one of them does.
  private resumed: { known: Set<string>; fresh: number; met: boolean } | null = null;
  paused = false;

  constructor(private query: string, private changed: (s: TailState) => void) { this.connect(); }

  private connect() {
    const newest = this.entries.reduce((ts, e) => (e.ts > ts ? e.ts : ts), '');
    this.resumed = newest ? { known: new Set(this.entries.filter((e) => e.ts === newest).map(identityOf)), fresh: 0, met: false } : null;
    const past = newest ? `limit=${afterBreak}&start=${newest}` : `limit=${first}`;
    const path = `${location.origin.replace(/^http/, 'ws')}${base}/loki/api/v1/tail?query=${encodeURIComponent(this.query)}&${past}&categorize_labels=true&read_requests=true`;
    this.tell('connecting', '');
    // A browser cannot set headers on a websocket; the server takes the tenant from the parameter of the page's own.
    this.socket = new WebSocket(path + (tenant.get() ? `&tenant=${encodeURIComponent(tenant.get())}` : ''));
    this.socket.onopen = () => { this.retries = 0; this.tell('live', ''); };
    this.socket.onmessage = (m) => this.frame(JSON.parse(m.data));
    this.socket.onclose = (e) => {
      if (this.closed) return;
      if (e.code === 1006 && this.retries < attempts) {
        // A browser does not say why a websocket was refused.
        dispatchEvent(new Event(accessInDoubt));
        this.retries++;
        clearTimeout(this.waiting);
        this.waiting = undefined;
        setTimeout(() => { if (!this.closed) this.connect(); }, 1000 * Math.min(3, this.retries));
        return;
      }
      this.tell('ended', e.reason || (e.code === 1006 ? 'Connection lost' : `Connection closed with code ${e.code}`));
    };
  }

  private frame(f: any) {
    const all = flatten(f.streams ?? [], true).reverse(), { resumed } = this;
    const unknown = resumed ? all.filter((e) => !resumed.known.has(identityOf(e))) : all;
    if (resumed) {
      resumed.met ||= unknown.length < all.length;
      resumed.fresh += unknown.length;
      this.gap ||= !resumed.met && resumed.fresh >= afterBreak;
    }
    const fresh = unknown.map((e) => ({ ...e, id: `t${this.serial++}` }));
    this.dropped += f.dropped_entries?.length ?? 0;
    this.entries = [...fresh, ...this.entries];
    this.forgotten += Math.max(0, this.entries.length - kept);
    this.entries.length = Math.min(this.entries.length, kept);
    // Frames come faster than anybody reads: the screen is told ten times a second.
    this.waiting ??= window.setTimeout(() => { this.waiting = undefined; if (!this.paused) this.tell('live', ''); }, 100);
  }

  private tell(status: TailState['status'], reason: string) {
    this.changed({ entries: this.entries, dropped: this.dropped, forgotten: this.forgotten, gap: this.gap, status, reason, at: status === 'ended' ? Date.now() : 0 });
  }

  resume() { this.paused = false; this.tell('live', ''); }

  // end closes the connection, and what came in stays to be looked at; after stop nothing more is told.
  end() { this.stop(); this.tell('ended', ''); }
  stop() { this.closed = true; clearTimeout(this.waiting); this.socket?.close(1000); }
}
