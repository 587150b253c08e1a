// The usage report as the store sends it. The store owns all figures and verdicts; pkg/analysis/usage describes them.
import { json, type Params } from '../api';
import { count } from '../units';

export interface Sizes {
  chunks: number;
  skip_indexes: number;
  index: number;
  total: number;
}

export interface Storage extends Sizes {
  counted_at: string;
  oldest_day: string;
  days: (Sizes & { day: string })[];
  tenants: (Sizes & { tenant: string })[];
  disks?: { directory: string; size: number; free: number; daily_growth: number; outlook: string }[];
}

export interface Traffic {
  bytes: number;
  bytes_before: number;
  partial_before?: boolean;
  streams: number;
  service_count: number;
  services: { name: string; label: string; bytes: number; bytes_before: number; grew: boolean; streams: number }[];
  labels: { name: string; values: number; streams: number; service: string }[];
}

export interface Amount {
  lines: number;
  pushes: number;
}

// amountText has the pushes if they were refused before their lines could be counted.
export const amountText = ({ lines, pushes }: Amount) =>
  pushes ? `${lines ? `${count(lines)} + ` : ''}${count(pushes)} ${pushes === 1 ? 'push' : 'pushes'}` : count(lines);

export interface Sender extends Amount {
  stream?: string;
  shortened?: boolean;
  service?: string;
  address?: string;
  via?: string;
  user?: string;
  recent: Amount;
  last: string;
}

export interface Discard extends Amount {
  tenant: string;
  reason: string;
  outcome: 'lost' | 'retried' | 'dropped' | 'shortened';
  recent: Amount;
  last: string;
  senders?: Sender[];
  description: string;
  setting?: string;
  value?: string;
}

export interface Report {
  restricted?: boolean;
  storage?: Storage;
  traffic?: Traffic;
  discards: Discard[];
  discards_since: string;
  unknown_tenant?: Amount;
  status: { level: string; text: string };
  warnings?: string[];
}

export const loadReport = (allTenants: boolean, params: Params, signal: AbortSignal) =>
  json<Report>(`/logstore/api/v1/usage${allTenants ? '/all' : ''}`, params, signal, 'Source=ui');

const looks: Record<string, string> = { ok: 'good', warning: 'odd', error: 'bad' };

// usageState returns the text and the class of a report's status.
export const usageState = ({ status }: Report): [string, string] => [status.text, looks[status.level] ?? ''];
