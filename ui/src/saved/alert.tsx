import { useEffect, useRef, useState } from 'preact/hooks';
import { later } from '../later';
import { alertWanted, type Asked } from './openalert';
import './saved.css';

const Form = later(() => import('./alertform').then((m) => m.AlertForm));

// AlertPanel stands at the right side of the page when openAlert was called.
export function AlertPanel() {
  const [asked, setAsked] = useState<Asked | null>(null);
  const before = useRef<Element | null>(null);
  useEffect(() => {
    const on = (e: Event) => { before.current = document.activeElement; setAsked((e as CustomEvent<Asked>).detail); };
    addEventListener(alertWanted, on);
    return () => removeEventListener(alertWanted, on);
  }, []);
  return asked && <Form key={JSON.stringify(asked)} {...asked} close={() => { setAsked(null); (before.current as HTMLElement | null)?.focus?.(); }} />;
}
