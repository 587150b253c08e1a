import type { ComponentType } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { useFiring } from './alerts/firing';
import { json, noTenant, tenant } from './api';
import { Help, helpWanted } from './explore/editor/openhelp';
import { useKeys } from './explore/keys';
import { HomePage } from './home/home';
import { scopeSelector } from './home/scope';
import { Icon, type IconName } from './icons/icon';
import { later } from './later';
import { parts } from './operate/parts';
import { AlertPanel } from './saved/alert';
import { SessionNotice } from './session';
import { applyTheme, loadSettings, saveSettings, type Settings } from './store';
import { TenantForm, UserButton, useTenantWanted } from './tenant';
import { address, go, param, usePlace, type Place } from './url';
import { useZone } from './zone';

const Explore = later(() => import('./explore/explore').then((m) => m.Explore)), OperatePage = later(() => import('./operate/operate').then((m) => m.OperatePage));
const AlertsPage = later<{ place: Place }>(() => import('./alerts/alerts').then((m) => m.AlertsPage));
const UsagePage = later(() => import('./usage/usage').then((m) => m.UsagePage));

const pages: Record<string, [string, IconName, ComponentType<{ place: Place }>]> = {
  services: ['Services', 'layers', HomePage], explore: ['Explore', 'text-search', Explore], alerts: ['Alerts', 'bell-ring', AlertsPage],
  operate: ['Operate', 'server', OperatePage], usage: ['Usage', 'chart-column', UsagePage],
};

const alerts = (n: number) => (n === 1 ? '1 alert is firing' : `${n} alerts are firing`);

// pageOf also knows the addresses that people have saved.
const pageOf = (name: string) => (name === 'rules' ? 'alerts' : name in parts ? 'operate' : name in pages ? name : 'services');

const themes: Settings['theme'][] = ['', 'dark', 'light'];

export function App() {
  const place = usePlace(), page = pageOf(place.page);
  useZone(); // all pages show times
  const [theme, setTheme] = useState(loadSettings().theme);
  const [, setColors] = useState(''); // charts are drawn anew in others
  const [version, setVersion] = useState('');
  const { wanted, set: setWanted } = useTenantWanted();
  useEffect(() => setWanted(false), [place.page]);
  // A link to a saved query brings its name.
  const name = place.params.get('name') || pages[page][0];
  useEffect(() => { document.title = name ? `${name} – logstore` : 'logstore'; }, [name]);
  useEffect(() => {
    setColors(applyTheme(theme));
    const m = matchMedia('(prefers-color-scheme: dark)');
    const on = () => setColors(applyTheme(theme));
    m.addEventListener('change', on);
    return () => m.removeEventListener('change', on);
  }, [theme]);
  useEffect(() => { json<{ version: string }>('/loki/api/v1/status/buildinfo').then((b) => setVersion(b.version), () => undefined); }, []);
  const turn = () => {
    const next = themes[(themes.indexOf(theme) + 1) % themes.length];
    saveSettings({ theme: next });
    setTheme(next);
  };
  // Explore has a help of its own for this key, beside its lines.
  const [helps, setHelps] = useState(false);
  useKeys({ '?': () => setHelps(!helps), Escape: () => { if (!helps) return false; setHelps(false); } });
  useEffect(() => { const on = () => setHelps((now) => !now); addEventListener(helpWanted, on); return () => removeEventListener(helpWanted, on); }, []);
  // The rail leads back to the last scope of the first page, and from there to the lines of that scope. The time range stays.
  const scopeKey = `logstore.scope ${tenant.get()}`, range = useRef({ from: '', to: '' });
  if (page === 'services' || param('from')) range.current = { from: param('from'), to: param('to') };
  if (page === 'services') sessionStorage.setItem(scopeKey, scopeSelector());
  const scope = sessionStorage.getItem(scopeKey) ?? '';
  const linkTo = (id: string) => {
    if (id === 'services') return address(id, { scope, ...range.current });
    return scope && id === 'explore' && page === 'services' ? address(id, { q: `${scope} *`, ...range.current }) : address(id, {});
  };
  const [, , Current] = pages[page], { alerts: firing, doubt } = useFiring();
  const dot = firing.length ? alerts(firing.length) : doubt && doubt !== noTenant && `Alerts may be firing. ${doubt}`;
  return (
    <>
      <SessionNotice />
      <nav class="rail" aria-label="Pages">
        <a class="home" href={address('', {})} aria-label="logstore" title={version && `logstore ${version}`}><Mark /></a>
        {Object.entries(pages).map(([id, [title, icon]]) => <a key={id} href={linkTo(id)} aria-current={page === id ? 'page' : undefined}><Icon name={icon} />{title}{id === 'alerts' && dot && <span class={firing.length ? 'dot' : 'dot unsure'} role="img" aria-label={dot} title={dot} />}</a>)}
        <span class="grow" />
        <UserButton open={wanted} toggle={() => setWanted(!wanted)} />
        <button aria-expanded={helps} aria-label="Help and shortcuts" title="Help and shortcuts (?)" onClick={() => setHelps(!helps)}><Icon name="circle-question-mark" /></button>
        <button onClick={turn} title={`Theme: ${theme || 'system'}`} aria-label={`Theme: ${theme || 'system'}`}><Icon name="sun-moon" /></button>
      </nav>
      {wanted ? <main class="scroll"><TenantForm close={() => setWanted(false)} /></main> : <Current place={place} key={page} />}
      <AlertPanel />
      {helps && <div class="logs over"><Help query={place.params.get('q') ?? ''} run={(q) => { setHelps(false); go('explore', { q }); }} close={() => setHelps(false)} /></div>}
    </>
  );
}

const Mark = () => <svg class="mark" viewBox="0 0 28 28" aria-hidden="true"><rect width="28" height="28" rx="7" /><path d="M8 9.5h12M8 14h7M8 18.5h9.5" /></svg>;
