// Each service has one colour on all views of the page; beyond eight they share stone.
import { Colours } from '../lib/color.ts';

const colours = new Colours(),
  /** Kept while a service is off screen, so that it has the same color in the list and in a trace. */
  given = new Map<string, number>();
let names: readonly string[] = [],
  held: ReadonlyMap<string, number> = new Map();

/** 1 to 8, or 0. The services that come first choose first. */
export function coloursOf(services: readonly string[]): ReadonlyMap<string, number> {
  if (services.length === names.length && services.every((s, i) => s === names[i])) return held;
  names = services;
  const assigned = colours.assign(
    services,
    services.map((s) => given.get(s)),
  );
  held = new Map(services.map((s, i) => [s, assigned[i]!]));
  for (const [s, colour] of held) if (!given.get(s)) given.set(s, colour);
  return held;
}
