import { createContext } from 'preact';

/** An event, such as a deployment. */
export interface Marker {
  atMs: number;
  label: string;
}

/** The markers of every chart below that has none of its own. */
export const PageMarkers = createContext<readonly Marker[] | undefined>(undefined);
