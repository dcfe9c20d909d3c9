import { createContext } from 'preact';
import type { Marker } from './paint.ts';

/** The markers of every chart below that has none of its own. */
export const PageMarkers = createContext<readonly Marker[] | undefined>(undefined);
