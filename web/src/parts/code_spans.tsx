// A message from the server, in which commands and settings are between backticks.

export function CodeSpans({ text }: { text: string }) {
  return (
    <>
      {text.split(/`([^`]+)`/).map((part, i) =>
        i % 2 ? (
          <code key={i} class="mono">
            {part}
          </code>
        ) : (
          part
        ),
      )}
    </>
  );
}
