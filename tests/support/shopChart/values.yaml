password: ""
# Whether it has the ConfigMap `extra`.
extra: true
