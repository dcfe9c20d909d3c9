const TOKEN = /"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|\s+/g;

/** Indents JSON, and returns any other text unchanged. Values stay as written: serializing parsed JSON would round 64-bit IDs. */
export function indentJson(text: string): string {
  try {
    JSON.parse(text);
    let depth = 0;
    const line = (step: number) => {
      depth += step;
      return '\n' + '  '.repeat(depth);
    };
    return text.replace(TOKEN, (t) => {
      if (t === '{' || t === '[') return t + line(1);
      if (t === '}' || t === ']') return line(-1) + t;
      return t === ',' ? t + line(0) : t === ':' ? ': ' : t.trim();
    });
  } catch {
    return text;
  }
}
