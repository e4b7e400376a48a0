# A checkpoint of etcd, a file member/snap/*.snap, lists the voting members twice: for raft, and in etcd's store of members. A bug of etcd
# 3.6 can make the lists differ, and no program of etcd's releases prints them. So this file decodes the checkpoint, a protocol buffer, by
# itself. voters.sh calls `differences`, below, with an array of the checkpoint's bytes.

# Takes bytes, and gives those of the varint at their beginning. A varint is a number in up to ten bytes, with seven bits in each, the
# lowest first. Only its last byte is below 128. For example, [172, 2, 9] gives [172, 2], which is 44 + 2 * 128 = 300.
def varint: .[:(.[:10] | map(. < 128) | index(true)) + 1];

# Takes digits in this base, the lowest first, and gives their number. The modulo drops the bit with which a varint's byte says "more".
def decimal($base): reduce reverse[] as $digit (0; . * $base + $digit % $base);

# Takes the bytes of a member's id, and gives the id as etcdctl prints it. The id is too large for jq's numbers. So the three lines list
# its bits, the lowest first, turn each four bits into a digit, and put the highest digit first.
def hexadecimal:
  [.[] | (1, 2, 4, 8, 16, 32, 64) as $bit | (. / $bit | floor) % 2]
  | [range(0; length; 4) as $at | .[$at:$at + 4] | decimal(2) | "0123456789abcdef"[.:. + 1]]
  | reverse | join("") | sub("^0+"; "");

# Takes a message, and gives the bytes of each value of this field. Each field begins with a byte `$key`, which is 8 * NUMBER + TYPE, and a
# varint `$head`. With the type 0, `$head` is the value. Otherwise it is the length of the value that follows; these messages have no
# further types. The function then calls itself for the rest of the message.
def field($number):
  select(length > 0) | .[0] as $key | .[1:] | varint as $head | .[$head | length:]
  | (if $key % 8 == 0 then 0 else $head | decimal(128) end) as $size
  | (select(($key / 8 | floor) == $number) | if $key % 8 == 0 then $head else .[:$size] end), (.[$size:] | field($number));

# Prints `lost ID` for each voter that only the store has, and `removed ID` for each that only raft has. The messages are nested like this:
#   the file           1: checksum   2: raft's snapshot
#   raft's snapshot    1: etcd's store, in JSON   2: metadata
#   metadata           1: the configuration, whose field 1 is repeated for each voter's id
# The store is a tree, in which /0/members/ID/raftAttributes has a JSON text that says whether the member is a learner.
def differences:
  field(2)
  | [field(2) | field(1) | field(1) | hexadecimal] as $of_raft
  | [field(1) | implode | fromjson | .Root.Children["0"].Children.members.Children | to_entries[]
    | select(.value.Children.raftAttributes.Value // "{}" | fromjson | .isLearner | not).key] as $of_store
  | "lost \(($of_store - $of_raft)[])", "removed \(($of_raft - $of_store)[])";
