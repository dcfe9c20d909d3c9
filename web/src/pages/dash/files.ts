// Files from the disk of whoever sits there.
import { fileText } from '../../lib/file_text.ts';

const READ_BYTES_MOST = 8 * 1024 * 1024;

export async function readJson(file: File): Promise<unknown> {
  if (file.size > READ_BYTES_MOST)
    throw new Error(
      `${file.name} is ${(file.size / 1048576).toFixed(1)} MiB; the limit for a dashboard is 8 MiB.`,
    );
  return parseJson(await fileText(file), file.name);
}
export function parseJson(text: string, name = 'The input'): unknown {
  try {
    return JSON.parse(text.replace(/^\ufeff/, ''));
  } catch (e) {
    throw new Error(`${name} is not valid JSON: ${(e as Error).message}`);
  }
}
