// The requests of access logs. The store reads them: it sends the request with each entry, and has a stage that
// extracts its parts.
import type { Entry } from '../../api';

export const accessNames = [
  'status',
  'method',
  'path',
  'duration',
  'client',
  'remote_user',
  'user_agent',
  'referrer',
  'bytes',
];

// accessFields returns the parts of a request that have no names in the line. The duration is in seconds.
export function accessFields({ meta: { request } }: Entry): Map<string, string> {
  return new Map(request?.in === 'text' ? Object.entries(request).filter(([name]) => name !== 'in') : []);
}

// accessParser returns the stage that extracts a part.
export const accessParser = (name: string, label = name) => `| label_format ${label}=\`{{request "${name}"}}\``;

// onlyRequests are the stages that keep the lines with a request.
export const onlyRequests = `${accessParser('status', '__status__')} | __status__!=""`;
