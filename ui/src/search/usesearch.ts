import { useEffect, useRef, useState } from 'preact/hooks';
import { visit } from '../visit';
import type { Translation } from './translate';

type Translator = typeof import('./translate');
type Task = (translator: Translator, signal: AbortSignal) => Promise<Translation>;

// useSearch runs one translation at a time, and hands its query to a function that goes there. Going elsewhere in the
// meantime cancels the translation.
export function useSearch() {
  const [busy, setBusy] = useState(false);
  const current = useRef<AbortController | null>(null);
  const cancel = () => {
    current.current?.abort();
    setBusy(false);
  };
  useEffect(() => {
    addEventListener('hashchange', cancel);
    return () => {
      removeEventListener('hashchange', cancel);
      current.current?.abort();
    };
  }, []);
  const start = async (task: Task, go: (query: string) => void) => {
    current.current?.abort();
    current.current = new AbortController();
    const { signal } = current.current;
    setBusy(true);
    try {
      const { query, note } = await task(await import('./translate'), signal);
      setBusy(false);
      go(query);
      visit().note = note;
    } catch (error) {
      if (signal.aborted) return;
      setBusy(false);
      throw error;
    }
  };
  return { busy, start, cancel };
}
