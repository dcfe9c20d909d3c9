// Links from values to the scripts that describe them.
import type { Cell, ScriptLink } from '../lib/pxl/table.ts';
import type { Arguments } from '../lib/pxl/vis.ts';
import { href, place } from '../state/url.ts';

/** The URL parameter of a script argument starts with this. */
export const ARGUMENT = 'arg.';

export const argumentsInUrl = (): Arguments =>
  Object.fromEntries(
    Object.entries(place.value.params)
      .filter(([key]) => key.startsWith(ARGUMENT))
      .map(([key, value]) => [key.slice(ARGUMENT.length), value]),
  );

export const scriptPath = (name: string): string => `/live/${encodeURIComponent(name)}`;
/** The time range is not among them, because it follows every link. */
export const argumentParams = (args: ScriptLink['args']): Record<string, string> =>
  Object.fromEntries(
    Object.entries(args)
      .filter(([name]) => name !== 'start_time')
      .map(([name, value]) => [ARGUMENT + name, value]),
  );
export const scriptHref = (link: ScriptLink): string =>
  href(scriptPath(link.script), argumentParams(link.args));

export const CellText = ({ cell }: { cell: Cell }) =>
  cell.link && cell.text ? (
    <a class="link" href={scriptHref(cell.link)}>
      {cell.text}
    </a>
  ) : (
    <span class={cell.tone && `c-${cell.tone}`}>{cell.text}</span>
  );
