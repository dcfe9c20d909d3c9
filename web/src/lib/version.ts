const SHORT_COMMIT_DIGITS = 12;

/** "0.2.0 (84a64039c1d2)". Older agents and nodes report no commit. */
export function describeVersion(build: { version?: string; commit?: string }): string {
  const { version = '', commit } = build;
  if (!commit || commit === 'unknown') return version;
  return `${version} (${commit.slice(0, SHORT_COMMIT_DIGITS)})`;
}
