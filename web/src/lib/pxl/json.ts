// Tolerant access to JSON from layouts and result cells. Pure.

export type JsonObject = Record<string, unknown>;
export const isObject = (v: unknown): v is JsonObject =>
  typeof v === 'object' && v !== null && !Array.isArray(v);

/** The JSON object in a text, or null for any other value. */
export function objectIn(value: unknown): JsonObject | null {
  if (typeof value !== 'string' || !value.startsWith('{')) return null;
  try {
    return JSON.parse(value) as JsonObject;
  } catch {
    return null;
  }
}

export const textOf = (v: unknown): string => (typeof v === 'string' ? v : '');
export const objectOf = (v: unknown): JsonObject => (isObject(v) ? v : {});
export const objectsOf = (v: unknown): JsonObject[] => (Array.isArray(v) ? v.filter(isObject) : []);
export const textsOf = (v: unknown): string[] => (Array.isArray(v) ? v.map(String) : []);
