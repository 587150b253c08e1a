export function csvCell(v: string): string;
