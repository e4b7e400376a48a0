apiVersion: example.com/v1
kind: Thing
metadata: {name: a}
spec:
  k0: &k0 [x,x,x,x,x,x,x,x,x,x]
  k1: &k1 [*k0,*k0,*k0,*k0,*k0,*k0,*k0,*k0,*k0,*k0]
  k2: &k2 [*k1,*k1,*k1,*k1,*k1,*k1,*k1,*k1,*k1,*k1]
  k3: &k3 [*k2,*k2,*k2,*k2,*k2,*k2,*k2,*k2,*k2,*k2]
  k4: &k4 [*k3,*k3,*k3,*k3,*k3,*k3,*k3,*k3,*k3,*k3]
  k5: &k5 [*k4,*k4,*k4,*k4,*k4,*k4,*k4,*k4,*k4,*k4]
  k6: &k6 [*k5,*k5,*k5,*k5,*k5,*k5,*k5,*k5,*k5,*k5]
  k7: &k7 [*k6,*k6,*k6,*k6,*k6,*k6,*k6,*k6,*k6,*k6]
  k8: &k8 [*k7,*k7,*k7,*k7,*k7,*k7,*k7,*k7,*k7,*k7]
