import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Notice } from './parts';

// later makes a component of one whose code comes when it is first shown, so that the first page has little to load.
export function later<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  let there: ComponentType<P> | null = null;
  return function Later(props: P) {
    const [Shown, set] = useState<ComponentType<P> | null>(() => there);
    const [failed, setFailed] = useState(false);
    useEffect(() => { if (!Shown) load().then((c) => { there = c; set(() => c); }, () => setFailed(true)); }, []);
    if (failed) return <Notice kind="bad" act={() => location.reload()} label="Reload page"><strong>Failed to load this part of the page.</strong> The server may have been upgraded, or your session may have ended.</Notice>;
    return Shown && <Shown {...props} />;
  };
}
