// JSON numbers are doubles in JavaScript. Pure.

/** Makes strings of the integers that parsing would round, such as 64-bit IDs. */
export function quoteLargeIntegers(json: string): string {
  if (!/[[,:]\s*-?\d{16}/.test(json)) return json;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (token) =>
    /^-?\d{16,19}$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${token}"` : token,
  );
}
