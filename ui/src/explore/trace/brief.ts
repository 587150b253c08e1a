const time = /^\[?(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:?\d\d)?\]?\s+/;
const level = /^\[?(TRACE|DEBUG|INFO|WARN(ING)?|ERROR|FATAL)\]?\s+/;
const identifiers = /\b(trace|span)[_.-]?id\s*[=:]\s*[\w-]{8,},?\s*/gi;

// brief removes from a line of plain text what its row in a trace says anyway, so that the message is in sight.
export const brief = (line: string) => line.replace(time, '').replace(level, '').replace(identifiers, '');
