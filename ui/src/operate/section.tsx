import type { ComponentChildren } from 'preact';
import { useFeatures } from '../features';
import { Locked, Notice } from '../parts';
import { askTenant } from '../tenant';
import { Outdated, type Poll } from './poll';

// Section is a part of the page. What it has stays there when it cannot be read anew. scope is what a user needs to see it.
export function Section({ id, title, about, act, poll, scope = 'admin', children }: { id: string; title: string; scope?: string; about?: ComponentChildren; act?: ComponentChildren; poll: Poll<unknown>; children: ComponentChildren }) {
  const restricted = useFeatures()?.restricted;
  if (poll.denied) return <section id={id} aria-label={title}><header><h2>{title}</h2></header><Locked>Not allowed: {restricted ? 'your access is restricted by labels' : <>you need the <code>{scope}</code> scope</>}.</Locked></section>;
  return (
    <section id={id} aria-label={title}>
      <header><h2>{title}</h2>{about && <p class="quiet">{about}</p>}<span class="grow" />{act}</header>
      {poll.error === 'no org id' ? <Notice kind="odd" act={askTenant} label="Select a tenant">{title} belong to a tenant.</Notice> : <Outdated poll={poll} what={title.toLowerCase()} />}
      {poll.data === undefined ? !poll.error && [70, 55, 62].map((w) => <div class="waits" key={w}><div class="skeleton" style={{ width: `${w}%` }} /></div>) : children}
    </section>
  );
}

// Use is a bar with how much of something is taken. plain is for parts that may be large without being a warning.
export const Use = ({ part, plain }: { part: number; plain?: boolean }) => <span class={`share${part >= 0.8 && !plain ? ' high' : ''}`}><i style={{ width: `${Math.min(100, part * 100)}%` }} /></span>;
