import { useEffect, useState } from 'preact/hooks';
import { warningsOf } from '../api';

export interface Loaded<T> { data?: T; error?: string; warnings?: string[]; loading: boolean }

// useLoad asks for something whenever what it depends on changes. What was there before stays until the answer comes.
export function useLoad<T>(load: (signal: AbortSignal) => Promise<T>, deps: unknown[]): Loaded<T> {
  const [state, set] = useState<Loaded<T>>({ loading: true });
  useEffect(() => {
    const stop = new AbortController();
    set((s) => ({ data: s.data, warnings: s.warnings, loading: true }));
    load(stop.signal).then((data) => set({ data, warnings: warningsOf(stop.signal), loading: false }), (e) => { if (!stop.signal.aborted) set({ error: String(e.message ?? e), loading: false }); });
    return () => stop.abort();
  }, deps);
  return state;
}

// Warnings shows what the store has said about the answers of a load.
export const Warnings = ({ of }: { of: Loaded<unknown> }) => <>{of.warnings?.map((w) => <p class="small warned" role="status" key={w}>{w[0].toUpperCase() + w.slice(1)}</p>)}</>;

export function Note({ state, empty }: { state: Loaded<unknown>; empty?: string }) {
  if (state.error) return <p class="bad">{state.error}</p>;
  if (state.loading) return <p class="quiet" role="status">Loading…</p>;
  return empty ? <p class="quiet">{empty}</p> : null;
}

// Waiting keeps the place of what loads.
export const Waiting = ({ rows }: { rows: number }) => (
  <div class="waiting" role="status" aria-label="Loading">{Array.from({ length: rows }, (_, i) => <i key={i} class="skeleton" style={{ width: `${30 + ((i * 37) % 60)}%` }} />)}</div>
);
