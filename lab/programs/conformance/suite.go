// Package conformance has no code. Its import keeps the modules of Kubernetes' e2e tests in go.mod.
//
// Each module has the same version as in ../kubernetes, so that Go takes most packages from its build cache.
package conformance

import _ "k8s.io/kubernetes/test/e2e"
