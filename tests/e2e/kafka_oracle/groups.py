"""Classic consumer groups: rebalances with dynamic and static members, offset commits and deletion."""
import struct
from dataclasses import dataclass

from lockstep import error_codes, wait_until
from topics import Topics

MEMBER_ID_REQUIRED = 79
PROTOCOLS = ["range", "sticky"]


@dataclass(eq=False)
class Member:
    connection: str
    instance: str  # None for a dynamic member
    id: str = ""
    protocols: tuple = tuple(PROTOCOLS)
    user_data: bytes = b""
    pending: object = None  # a request that waits for the other members


class Groups:
    def __init__(self, both):
        self.both, self.random, self.topics = both, both.random, Topics(both)
        self.subscribed = both.prefix + "a"
        for name in "cab":
            self.topics.create(both.prefix + name, 2, {})
        del self.topics.counts[both.prefix + "c"]  # only `keep_group` uses it
        self.group, self.members, self.generation, self.leader, self.joins = both.prefix + "g", [], 0, None, 0
        self.probes = {self.heartbeat: 3, self.commit: 4, self.fetch_offsets: 3, self.describe: 3, self.list: 1}
        self.probes |= {self.delete_offsets: 1, self.delete: 0.7, self.join_invalid: 1, self.leave_invalid: 1}
        self.operations = {
            **self.probes,
            self.join: 2,
            self.leave: 1.7,
            self.rejoin: 1,
            self.sync: 1,
            self.recreate: 0.1,
        }

        self.keep_group()

    def keep_group(self):
        topics = [{"Name": self.both.prefix + "c", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}]
        self.both.call("OffsetCommit", {"GroupId": self.group, "Topics": topics})

    def probe(self):
        for operation in self.random.choices(list(self.probes), self.probes.values(), k=self.random.randrange(4)):
            operation()

    def any_group(self):
        return self.random.choice([self.group] * 8 + [self.both.prefix + "other", ""])

    def identity(self):
        """Usually that of a member, and sometimes wrong in one respect."""
        member = self.random.choice([one for one in self.members if one.id] or [Member("", None)])
        out = {"GroupId": self.group, "MemberId": member.id, "GroupInstanceId": member.instance}
        out["GenerationId"] = self.generation if member.id else -1
        wrong = [{"GenerationId": self.generation + 1}, {"MemberId": "stranger"}, {"GroupId": self.any_group()}]
        wrong += [{"MemberId": "", "GenerationId": -1, "GroupInstanceId": None}, {"GroupInstanceId": "unknown"}]
        return {**out, **self.random.choice(wrong + [{}] * 7)}

    def join_request(self, member):
        subscription = struct.pack(
            f">hih{len(self.subscribed)}si", 0, 1, len(self.subscribed), self.subscribed.encode(), -1
        )
        request = {"GroupId": self.group, "SessionTimeoutMs": 600_000, "RebalanceTimeoutMs": 600_000}
        request |= {"MemberId": member.id, "GroupInstanceId": member.instance, "ProtocolType": "consumer"}
        return {
            **request,
            "Protocols": [{"Name": name, "Metadata": subscription + member.user_data} for name in member.protocols],
        }

    def send_join(self, member):
        version = self.both.version("JoinGroup", 5 if member.instance else 0)
        facts = {"is_restarted_leader": self.leader == "" == member.id}
        member.pending = self.both.send("JoinGroup", self.join_request(member), version, member.connection, **facts)
        if not member.id and not member.instance and version >= 4:
            response = self.both.receive(member.pending, member.connection)
            assert response["ErrorCode"] == MEMBER_ID_REQUIRED
            member.id = response["MemberId"]
            self.send_join(member)

    def receive(self, member):
        step, member.pending = member.pending, None
        return self.both.receive(step, member.connection)

    def start_join(self, member):
        """Sends JoinGroup, which either gets the current generation or starts a rebalance."""
        self.send_join(member)
        for broker in self.both.brokers:

            def is_rebalancing():
                groups = broker.call("ListGroups", 4, {"StatesFilter": ["PreparingRebalance"]})["Groups"]
                return len(self.members) > 1 and any(one["GroupId"] == self.group for one in groups)

            wait_until(
                "JoinGroup has arrived", lambda: broker.connection(member.connection).has_response() or is_rebalancing()
            )
        if len(self.members) > 1 and self.both.kafka.connection(member.connection).has_response():
            wait_until(
                "Belfry answers without a rebalance", self.both.belfry.connection(member.connection).has_response
            )
            was_leader, member.id = member.id == self.leader, self.receive(member)["MemberId"]
            self.leader = member.id if was_leader else self.leader
        else:
            self.rebalance()

    def rebalance(self):
        waiting = [member for member in self.members if not member.pending]
        if waiting:
            self.probe()
        for member in waiting:  # in a tie Kafka picks any protocol, so only the first of three members dissents
            dissents = len(self.members) == 3 and member is waiting[0] and self.random.random() < 0.5
            member.protocols = tuple(reversed(PROTOCOLS) if dissents else PROTOCOLS)
            self.send_join(member)
        for member in sorted(self.members, key=lambda one: bool(one.id)):
            response = self.receive(member)
            member.id, self.generation, self.leader = response["MemberId"], response["GenerationId"], response["Leader"]
        if len(self.members) == 1:  # Kafka names the previous ID of a restarted static leader
            self.leader = self.members[0].id
        self.probe()
        assignments = [
            {"MemberId": m.id, "Assignment": m.connection.encode()} for m in self.members[self.random.randrange(2) :]
        ]
        for member in self.random.sample(self.members, len(self.members)):
            request = {"GroupId": self.group, "GenerationId": self.generation, "MemberId": member.id}
            request |= {"GroupInstanceId": member.instance, "Assignments": assignments * (member.id == self.leader)}
            member.pending = self.both.send("SyncGroup", request, connection=member.connection)
        for member in self.members:
            self.receive(member)

    def join(self):
        if len(self.members) < 3:
            self.joins += 1
            name = f"client-{self.joins}"
            self.members.append(Member(name, self.random.choice([None, None, name])))
            self.start_join(self.members[-1])

    def rejoin(self):
        if self.members and all(member.protocols == tuple(PROTOCOLS) for member in self.members):
            member = self.random.choice(self.members)
            member.user_data = self.random.choice([member.user_data, b"%d" % self.generation])
            if member.instance and self.random.random() < 0.6:  # a restart
                self.leader = "" if self.leader == member.id else self.leader
                member.id = ""
            self.start_join(member)

    def leave(self):
        # Kafka picks any member as the next leader, so the leader leaves only when there is no choice.
        candidates = [member for member in self.members if member.id != self.leader or len(self.members) <= 2]
        if not candidates:
            return
        member = self.random.choice(candidates)
        by_instance = member.instance and self.random.random() < 0.5
        entry = {"MemberId": "" if by_instance else member.id, "GroupInstanceId": member.instance}
        version = self.both.version("LeaveGroup", 3 if by_instance else 0)
        self.both.call("LeaveGroup", {"GroupId": self.group, **entry, "Members": [entry]}, version)
        self.members.remove(member)
        if self.members:
            self.rebalance()

    def join_invalid(self):
        wrong = [{"MemberId": "stranger"}, {"GroupId": ""}, {"SessionTimeoutMs": 1}, {"SessionTimeoutMs": 1_800_001}]
        wrong += [{"Protocols": []}, {"ProtocolType": ""}]
        if self.members:
            wrong += [{"ProtocolType": "connect"}, {"Protocols": [{"Name": "other"}]}]
            wrong += [{"MemberId": self.members[0].id, "GroupInstanceId": "unknown"}] * bool(self.members[0].id)
        request = {**self.join_request(Member("", None)), **self.random.choice(wrong)}
        self.both.call("JoinGroup", request, self.both.version("JoinGroup", 5 if request["GroupInstanceId"] else 0))

    def leave_invalid(self):
        entry = {"MemberId": "stranger", "GroupInstanceId": self.random.choice([None, "unknown"])}
        if self.members:
            entry["GroupInstanceId"] = self.random.choice(self.members).instance
        self.both.call("LeaveGroup", {"GroupId": self.any_group(), **entry, "Members": [entry]})

    def heartbeat(self):
        self.both.call("Heartbeat", self.identity())

    def sync(self):
        self.both.call("SyncGroup", self.identity())

    def commit(self):
        (name, index), identity = self.topics.any_partition(), self.identity()
        partition = {"PartitionIndex": index, "CommittedOffset": self.random.randrange(100)}
        partition["CommittedLeaderEpoch"] = self.random.choice([-1, 0])
        partition["CommittedMetadata"] = self.random.choice([None, "", "note", "note", "x" * 4097])
        request = {**identity, "GenerationIdOrMemberEpoch": identity["GenerationId"]}
        if request["GroupId"] == "" or request["GenerationId"] < 0:
            request["GroupId"] = self.group
        request["Topics"] = [{"Name": name, "Partitions": [partition]}]
        self.both.call("OffsetCommit", request, is_unknown_group=request["GroupId"] != self.group)

    def fetch_offsets(self):
        name, index = self.topics.any_partition()
        topics = self.random.choice([None, [{"Name": name, "PartitionIndexes": [index]}]])
        group = {"GroupId": self.any_group(), "Topics": topics}
        self.both.call(
            "OffsetFetch", {**group, "Groups": [group]}, self.both.version("OffsetFetch", 0 if topics else 2)
        )

    def describe(self):
        self.both.call("DescribeGroups", {"Groups": [self.any_group()]})

    def list(self):
        request = {"StatesFilter": self.random.choice([[], ["Stable"], ["empty", "CompletingRebalance"]])}
        self.both.call("ListGroups", {**request, "TypesFilter": self.random.choice([[], ["Classic"], ["consumer"]])})

    def delete(self):
        if not error_codes(self.both.call("DeleteGroups", {"GroupsNames": [self.any_group()]})):
            self.describe()
            self.keep_group()

    def delete_offsets(self):
        name, index = self.topics.any_partition()
        topics = [{"Name": name, "Partitions": [{"PartitionIndex": index}]}]
        self.both.call("OffsetDelete", {"GroupId": self.any_group(), "Topics": topics})

    def recreate(self):
        """Deleting a topic deletes its committed offsets."""
        name = self.topics.partition()[0]
        self.topics.delete(name)
        request = {"GroupId": self.group, "Topics": None}
        self.both.wait("offsets are deleted", "OffsetFetch", 5, request, lambda r: name not in str(r["Topics"]))
        self.topics.create(name, 2, {})

    def finish(self):
        while self.members:
            self.leave()
        self.describe()
