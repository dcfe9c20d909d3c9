// References to entities, and reading labels with the server's alias table. Pure.
import type { EntityRef, EntityType } from '../api/types.ts';

export type { EntityRef, EntityType };
export type EntityField =
  | EntityType
  | 'service_namespace'
  | 'environment'
  | 'version'
  | 'instance'
  | 'job'
  | 'k8s_namespace';
/** Label names in order of precedence. */
export type Aliases = Partial<Record<EntityField, readonly string[]>>;

let aliases: Aliases = {};
export const setAliases = (served: Aliases): void => {
  aliases = served;
};
export const aliasesOf = (field: EntityField): readonly string[] => aliases[field] ?? [];

export const isEntityLabel = (name: string): boolean =>
  Object.values(aliases).some((names) => names.includes(name));

const labelName = (key: string): string => key.replace(/^resource\./, '').replaceAll('.', '_');
/** Accepts label names and attribute keys. */
export const isAliasOf = (field: EntityField, key: string): boolean =>
  aliasesOf(field).includes(labelName(key));

/** The value of a field among labels or attributes; '' if there is none. */
export function entityField(field: EntityField, labels: Readonly<Record<string, unknown>>): string {
  const byName = new Map(Object.entries(labels).map(([key, value]) => [labelName(key), value]));
  return String(
    aliasesOf(field)
      .map((name) => byName.get(name))
      .find(Boolean) ?? '',
  );
}

export const entityKey = (e: EntityRef): string =>
  JSON.stringify([e.type, e.name, e.namespace, e.environment]);

/** "checkout (production)", "shop/api". */
export const displayName = (e: EntityRef): string =>
  (e.namespace ? `${e.namespace}/` : '') + e.name + (e.environment ? ` (${e.environment})` : '');
