"""What goes wrong, one thing a round. Each takes the cluster and a random number generator, and leaves all nodes running."""
import os
import signal
import time

from harness import check


def followers(cluster):
    leader = cluster.leader()
    return [n for n in cluster.nodes if n != leader]


def others(cluster, number):
    return [n for n in cluster.nodes if n != number]


def kill(cluster, rng, number):
    node = cluster.nodes[number]
    node.signal(signal.SIGKILL)
    time.sleep(rng.uniform(0, 3))
    node.start()


def kill_leader(cluster, rng):
    kill(cluster, rng, cluster.leader())


def kill_follower(cluster, rng):
    kill(cluster, rng, rng.choice(followers(cluster)))


def kill_all(cluster, _rng):
    """As when the power fails."""
    for node in cluster.nodes.values():
        node.signal(signal.SIGKILL)
    for node in cluster.nodes.values():
        node.start()


def pause(cluster, rng, number):
    node = cluster.nodes[number]
    node.signal(signal.SIGSTOP)
    time.sleep(rng.choice((0.3, 0.7, 2, 6)))
    node.signal(signal.SIGCONT)


def pause_leader(cluster, rng):
    pause(cluster, rng, cluster.leader())


def pause_follower(cluster, rng):
    pause(cluster, rng, rng.choice(followers(cluster)))


def cut(cluster, rng, number, **ways):
    cluster.hosts.cut(number, others(cluster, number), **ways)
    time.sleep(rng.uniform(1, 6))
    cluster.hosts.heal(number)


def cut_leader(cluster, rng):
    cut(cluster, rng, cluster.leader())


def cut_follower(cluster, rng):
    cut(cluster, rng, rng.choice(followers(cluster)))


def leader_hears_nobody(cluster, rng):
    cut(cluster, rng, cluster.leader(), outgoing=False)


def nobody_hears_the_leader(cluster, rng):
    cut(cluster, rng, cluster.leader(), incoming=False)


def cut_one_link(cluster, rng):
    """Two nodes do not reach each other, and a third one reaches both."""
    one, other = rng.sample(list(cluster.nodes), 2)
    cluster.hosts.cut(one, [other])
    time.sleep(rng.uniform(1, 6))
    cluster.hosts.heal(one)


def fill_disk(cluster, rng, number):
    ballast = os.path.join(cluster.nodes[number].disk, "ballast")
    with open(ballast, "wb", buffering=0) as f:  # or closing it could fail too
        try:
            while True:
                f.write(b"x" * (1 << 20))
        except OSError:
            pass
    time.sleep(rng.uniform(2, 5))
    os.remove(ballast)


def fill_leaders_disk(cluster, rng):
    fill_disk(cluster, rng, cluster.leader())


def fill_followers_disk(cluster, rng):
    fill_disk(cluster, rng, rng.choice(followers(cluster)))


def damage(cluster, rng, change):
    """In the log of one node, which is down meanwhile."""
    node = cluster.nodes[rng.choice(followers(cluster))]
    node.signal(signal.SIGKILL)
    log = os.path.join(node.data, "log")
    names = [name for name in os.listdir(log) if not name.startswith("raft-") and os.path.getsize(f"{log}/{name}")]
    check(names, f"{log} has no segments")
    with open(os.path.join(log, rng.choice(names)), "r+b") as f:
        change(f, os.fstat(f.fileno()).st_size)
    node.start()


def flip_a_bit(cluster, rng):
    def flip(f, size):
        # what was written stands at the beginning of a segment, which is as large as it may become
        f.seek(rng.randrange(min(size, 1 << 20)))
        byte = f.read(1)
        f.seek(-1, os.SEEK_CUR)
        f.write(bytes([byte[0] ^ 1 << rng.randrange(8)]))

    damage(cluster, rng, flip)


def cut_a_file(cluster, rng):
    damage(cluster, rng, lambda f, size: f.truncate(rng.randrange(min(size, 1 << 20))))


def move_leadership(cluster, _rng):
    cluster.any_request("POST", "/api/v1/belfry/nodes/0/lead")


def restart(cluster, rng):
    node = cluster.nodes[rng.choice(list(cluster.nodes))]
    node.signal(signal.SIGTERM)
    check(node.process.returncode == 0, f"a clean end with {node.process.returncode}:\n{node.tail()}")
    node.start()


def replace_a_member(cluster, rng):
    """A fourth node joins, and one of the others leaves for good."""
    old = rng.choice(list(cluster.nodes))
    if cluster.leader() == old:
        move_leadership(cluster, rng)
        cluster.wait("another node leads", lambda: cluster.report()["leader"] not in (0, old))
    take_in_place_of(cluster, old)


def lose_a_machine(cluster, rng):
    """It never comes back, and a new one takes its place."""
    old = rng.choice(list(cluster.nodes))
    cluster.nodes[old].signal(signal.SIGKILL)
    take_in_place_of(cluster, old)


def take_in_place_of(cluster, old):
    new = cluster.add()
    cluster.wait("the new node votes", lambda: cluster.report()["voters"] >= 3 and new in cluster.members())
    cluster.take_out(old)


FAULTS = {
    "kill -9 the leader": kill_leader,
    "kill -9 a follower": kill_follower,
    "kill -9 all": kill_all,
    "stop the leader for a while": pause_leader,
    "stop a follower for a while": pause_follower,
    "cut the leader off": cut_leader,
    "cut a follower off": cut_follower,
    "the leader hears nobody": leader_hears_nobody,
    "nobody hears the leader": nobody_hears_the_leader,
    "cut one link": cut_one_link,
    "fill the leader's disk": fill_leaders_disk,
    "fill a follower's disk": fill_followers_disk,
    "flip a bit of a follower": flip_a_bit,
    "cut a file of a follower": cut_a_file,
    "move leadership": move_leadership,
    "restart a node": restart,
    "replace a member": replace_a_member,
    "lose a machine": lose_a_machine,
}
