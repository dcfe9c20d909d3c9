// Writes a trace into a file. Loaded when somebody saves one.
import { jaegerOf, otlpOf } from '../../api/traces.ts';
import { pageOf } from '../../lib/trace/page.ts';
import { toOtlp } from '../../lib/trace/to_otlp.ts';
import type { TraceData } from '../../lib/trace/types.ts';
import { saveFile } from '../../state/save_file.ts';
import { BASE } from '../../state/url.ts';

export type Ending = 'html' | 'json' | 'jaeger.json';

/** The name of the script of saved pages, from build.mjs. */
declare const VIEWER_FILE: string;

async function textOf(url: string): Promise<string> {
  const r = await fetch(url);
  if (!r.ok) throw new Error(`${url}: ${r.status}`);
  return r.text();
}

async function asPage(title: string, trace: unknown): Promise<string> {
  const styles = document.querySelector<HTMLLinkElement>('link[rel=stylesheet]')?.href ?? '';
  return pageOf({
    title,
    trace,
    script: await textOf(`${BASE}/assets/${VIEWER_FILE}`),
    styles: await textOf(styles),
    nonce: Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16)).join(''),
  });
}

export async function saveAs({
  id,
  title,
  ending,
  file,
}: {
  id: string;
  title: string;
  ending: Ending;
  /** What was opened from a file; the server does not know it. */
  file?: TraceData;
}): Promise<void> {
  if (ending === 'jaeger.json') return saveFile(`trace-${id}.${ending}`, await jaegerOf(id));
  const trace = file ? toOtlp(file) : await otlpOf(id);
  if (ending === 'html') saveFile(`trace-${id}.html`, await asPage(title, trace), 'text/html');
  else saveFile(`trace-${id}.${ending}`, JSON.stringify(trace));
}
