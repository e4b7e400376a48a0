# Reads the answer of `etcdctl endpoint status` for `kubeadm-ha status`.

def member_status: {
  id: .header.member_id,
  version,
  role: (if .isLearner then "learner" elif .leader == null then "leaderless"
    elif .leader == .header.member_id then "leader" else "follower" end),
  bytes: .dbSize,
  quotaBytes: .dbSizeQuota,
  errors: (.errors // [])};
