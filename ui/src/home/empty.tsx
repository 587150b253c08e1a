import type { ComponentChildren } from 'preact';
import { base, tenant } from '../api';
import type { Range } from '../time';

// Empty says how logs come here. Its children say whether there are logs at other times.
export function Empty({ scoped, range, text, children }: { scoped: boolean; range: Range; text: string; children: ComponentChildren }) {
  const when = range.to === 'now' ? `the last ${text}` : 'this time range';
  if (scoped) return <div class="empty"><h2>This scope has no logs in {when}</h2>{children}</div>;
  return (
    <div class="empty">
      <h2>No logs in {when}</h2>
      {children}
      <HowToSend />
    </div>
  );
}

export function HowToSend() {
  const server = location.origin + base;
  return (
    <>
      <p>To send logs, point a Loki client such as Alloy, Fluent Bit or Vector at this URL, or push a file:</p>
      <pre>{server}/loki/api/v1/push</pre>
      <pre>logstore push -addr={server}{tenant.get() && ` -org-id=${tenant.get()}`} -label=service_name=web access.log</pre>
    </>
  );
}
