// Runs scans one at a time, so that a page leaves query slots free for its search and for other users.

export type Load<T> = (signal: AbortSignal) => Promise<T>;

interface Waiting {
  priority: number;
  run: () => Promise<void>;
}

/**
 * Scans that are added together start in a later task, after the unqueued requests of the same render, and the highest
 * priority first. They never overtake earlier ones, or a slow scan that is refreshed would starve the rest.
 */
export function scanQueue(): <T>(load: Load<T>, priority?: number) => Load<T> {
  const added: Waiting[] = [],
    waiting: Waiting[] = [];
  let running = false;
  const admit = async (): Promise<void> => {
    waiting.push(...added.splice(0).sort((a, b) => b.priority - a.priority));
    if (running) return;
    running = true;
    while (waiting.length) await waiting.shift()!.run();
    running = false;
  };
  return (load, priority = 0) =>
    (signal) =>
      new Promise((resolve, reject) => {
        signal.throwIfAborted();
        const abort = (): void => reject(signal.reason),
          run = async (): Promise<void> => {
            signal.removeEventListener('abort', abort);
            try {
              if (!signal.aborted) resolve(await load(signal));
            } catch (e) {
              reject(e);
            }
          };
        signal.addEventListener('abort', abort);
        if (added.push({ priority, run }) === 1) setTimeout(admit);
      });
}
