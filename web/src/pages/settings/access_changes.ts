// A change to a user also revokes keys and invitations, so the panels of these lists reload together.
import { signal } from '@preact/signals';

export const accessChanges = signal(0);
export const reloadAccess = (): void => {
  accessChanges.value++;
};
