// The nodes of the development server's cluster: three, or none. With `lost` the last one does not answer.
export function mockNodes(o, hostile) {
  const leader = 1,
    nodes = [1, 2, 3];
  if (o.empty || o.alone) return { cluster: null, nodes: [] };
  const there = (n) => !(o.lost && n === 3),
    voters = nodes.length,
    answering = nodes.filter(there).length;
  return {
    cluster: 'q2t7w1',
    self: 1,
    leader,
    term: 4,
    voters,
    voters_there: answering,
    nodes: nodes.map((n) => ({
      node: n,
      name: hostile(`tower-${n}`, n),
      address: hostile(`10.0.0.${n}:2353`, n + 1),
      role: n === leader ? 'leader' : 'follower',
      answers: there(n),
      ...(there(n)
        ? {
            version: '0.1.0',
            log_end: 918204112 - (n === leader ? 0 : n),
            start_ms: Date.now() - n * 7_200_000,
            disk_free_bytes: 78.4e9 / n,
            disk_total_bytes: 120e9,
            behind: n === leader ? 0 : n,
          }
        : {}),
      ...(n === 1
        ? {}
        : {
            link: {
              open: there(n),
              error: there(n) ? '' : hostile('Connection refused', n),
              round_trip_ms: there(n) ? 1 : -1,
              clock_ahead_ms: 3,
            },
          }),
      if_lost: !there(n)
        ? 'already down'
        : answering > voters / 2 + 1
          ? 'no impact: the other nodes keep quorum'
          : 'writes stop until quorum is restored',
    })),
  };
}

export function mockShards(o, hostile) {
  const serving = (shard, error) => ({
    shard,
    state: 'serving',
    node: shard + 1,
    owner: hostile(`tower-${shard + 1}`, shard),
    error,
    lag_records: shard * 12,
    checkpoint_age_ms: 130_000,
    stored_bytes: 41.2e9,
    cached_bytes: 9.6e9,
  });
  const shards = [
    serving(0, ''),
    serving(1, 'checkpoint to shards.bucket: HTTP 503'),
    { shard: 2, state: 'unassigned' },
  ];
  return { enabled: !!o.sharded, problems: [], shards: o.sharded ? shards : [] };
}
