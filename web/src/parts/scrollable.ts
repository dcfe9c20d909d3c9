/** Attributes for a box that scrolls and may hold no control: without the focus, a keyboard cannot scroll it. */
export const SCROLLABLE = { tabIndex: 0 } as const;
