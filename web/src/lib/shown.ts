// Which series of a chart are drawn: all, only some, or all but some. Series are told by keys, so a choice outlives new data. Pure.

export interface Choice {
  /** When there are any, nothing else is drawn. */
  only: readonly string[];
  hidden: readonly string[];
}
export const ALL_SHOWN: Choice = { only: [], hidden: [] };

export const isShown = (c: Choice, key: string): boolean =>
  (c.only.length === 0 || c.only.includes(key)) && !c.hidden.includes(key);
export const isSingle = (c: Choice, key: string): boolean =>
  c.only.length === 1 && c.only[0] === key;

/** A click: this one alone; again: all of them. */
export const single = (c: Choice, key: string): Choice =>
  isSingle(c, key) ? ALL_SHOWN : { only: [key], hidden: [] };

/** A click with Ctrl or Shift: this one comes or goes, the others stay as they are. */
export function toggle(c: Choice, key: string): Choice {
  const flip = (list: readonly string[]): string[] =>
    list.includes(key) ? list.filter((k) => k !== key) : [...list, key];
  return c.only.length ? { only: flip(c.only), hidden: [] } : { only: [], hidden: flip(c.hidden) };
}
/** Whatever was chosen, a chart is never empty because of it: what names no series that is there has no effect. */
export const effective = (c: Choice, keys: readonly string[]): Choice =>
  keys.some((k) => isShown(c, k)) ? c : ALL_SHOWN;

/** The handler of a legend's entry. */
export const clicked = (
  c: Choice,
  key: string,
  e: { ctrlKey: boolean; metaKey: boolean; shiftKey: boolean },
): Choice => (e.ctrlKey || e.metaKey || e.shiftKey ? toggle(c, key) : single(c, key));
export const CLICK_HINT = 'Click to isolate this series. Ctrl-click to hide or show it.';
