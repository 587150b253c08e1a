// Which services there are, by the index alone.
import { json, ns } from '../api';
import usual from '../servicelabels.json';

const rank = (name: string) => (usual.includes(name) ? usual.indexOf(name) : usual.length);

interface Volume { data?: { result?: { metric: Record<string, string>; value: [number, string] }[] } }

// commonLabel returns the label that the most bytes have, by the index alone.
export async function commonLabel(start: number, end: number, signal?: AbortSignal): Promise<string> {
  const body = await json<Volume>('/loki/api/v1/index/volume', { query: '{}', start: ns(start), end: ns(end), aggregateBy: 'labels', limit: 100 }, signal);
  const all = (body.data?.result ?? []).map((r) => ({ name: Object.keys(r.metric)[0], size: Number(r.value[1]) }));
  all.sort((a, b) => b.size - a.size || rank(a.name) - rank(b.name));
  return all[0]?.name ?? '';
}

// sizesOf tells how many bytes have each value of a label, by the index alone.
export async function sizesOf(label: string, query: string, start: number, end: number): Promise<Map<string, number>> {
  const body = await json<Volume>('/loki/api/v1/index/volume', { query: query || '{}', start: ns(start), end: ns(end), targetLabels: label, limit: 1000 });
  return new Map((body.data?.result ?? []).map((r) => [r.metric[label], Number(r.value[1])]));
}

export interface Service { label: string; name: string; size: number }

// largest lists the services that wrote the most.
export async function largest(start: number, end: number, signal: AbortSignal): Promise<Service[]> {
  const label = await commonLabel(start, end, signal);
  if (!label) return [];
  const body = await json<Volume>('/loki/api/v1/index/volume', { query: `{${label}=~".+"}`, start: ns(start), end: ns(end), targetLabels: label, limit: 12 }, signal);
  return (body.data?.result ?? []).map((r) => ({ label, name: r.metric[label], size: Number(r.value[1]) })).sort((a, b) => b.size - a.size);
}
