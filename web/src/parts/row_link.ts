/** Makes a click anywhere in a table row follow its first link. Selecting text does not. */
export function openRowLink(e: MouseEvent): void {
  if ((e.target as Element).closest('a, button') || getSelection()?.toString()) return;
  (e.currentTarget as Element).querySelector('a')?.dispatchEvent(new MouseEvent('click', e));
}
