// The URL parameters that make up a saved log view. Pure.

const PARAMS = ['w', 'q', 'f', 'in', 'view', 'cols', 'wrap'];

/** Picks a view from the page's parameters or from stored JSON. Missing parameters are ''. */
export function viewParams(from: unknown): Record<string, string> {
  return Object.fromEntries(
    PARAMS.map((name) => {
      const value = (from as Record<string, unknown> | null | undefined)?.[name];
      return [name, typeof value === 'string' ? value : ''];
    }),
  );
}
