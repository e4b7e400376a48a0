package main

import (
	"go/ast"
	"go/token"
	"regexp"
	"strconv"
	"strings"
)

var sharedFlags = []string{
	"component-base/cli/globalflag", "component-base/featuregate", "component-base/logs", "component-base/logs/api/v1",
	"component-base/version/verflag",
}

var serverFlags = append([]string{
	"apiserver/pkg/server/options", "apiserver/pkg/util/version", "component-base/compatibility", "component-base/metrics",
}, sharedFlags...)

// The packages below k8s.io that define each program's arguments. A program uses only a part of some, so a few names too many pass.
var flagPackages = map[string][]string{
	"apiServer": append([]string{
		"kubernetes/cmd/kube-apiserver/app/options", "kubernetes/pkg/controlplane/apiserver/options",
		"kubernetes/pkg/kubeapiserver/options", "kubernetes/plugin/pkg/admission/defaulttolerationseconds",
	}, serverFlags...),
	"controllerManager": append([]string{
		"kubernetes/cmd/kube-controller-manager/app/options", "controller-manager/options", "cloud-provider/options",
		"controller-manager/pkg/leadermigration/options", "component-base/config/options",
	}, serverFlags...),
	"scheduler": append([]string{"kubernetes/cmd/kube-scheduler/app/options", "component-base/config/options"}, serverFlags...),
	"kubelet":   append([]string{"kubernetes/cmd/kubelet/app/options", "kubernetes/pkg/kubelet/config"}, sharedFlags...),
}

// The version of a stacked etcd can be set, so the arguments of all these pass.
var etcd = []string{"v3.5.37", "v3.6.8", "v3.7.5"}

var gatePackages = []string{
	"kubernetes/pkg/features", "apiserver/pkg/features", "apiextensions-apiserver/pkg/features", "client-go/features",
	"controller-manager/pkg/features", "component-base/featuregate", "component-base/logs/api/v1",
	"component-base/metrics/features", "component-base/zpages/features",
}

var (
	flagFunction = regexp.MustCompile(`Var(P|PF)?$|[rR]egister|^(String|Bool|U?[iI]nt(64)?|Duration)(Slice|P)?$`)
	flagName     = regexp.MustCompile(`^[a-z][a-z0-9_%-]*$`)
	gateName     = regexp.MustCompile(`^[A-Z][A-Za-z0-9]+$`)
)

// flags adds the names in the calls that define arguments.
func (r reader) flags(prefix string, packages []string) {
	for _, pkg := range packages {
		source := r.source(prefix + pkg)
		for _, file := range source.files {
			ast.Inspect(file, func(node ast.Node) bool {
				call, ok := node.(*ast.CallExpr)
				if !ok || len(call.Args) < 2 || !flagFunction.MatchString(nameOf(call.Fun)) {
					return true
				}
				for _, argument := range call.Args[:min(3, len(call.Args))] {
					if name := source.text(argument); flagName.MatchString(name) {
						// The arguments of the two audit backends share their definitions.
						for _, backend := range []string{"log", "webhook"} {
							r.add(strings.NewReplacer("_", "-", "%s", backend).Replace(name), "")
						}
						break
					}
				}
				return true
			})
		}
	}
}

// gates adds the names of the feature gates that the components share, which are constants.
func (r reader) gates() {
	for _, pkg := range gatePackages {
		source := r.source("k8s.io/" + pkg)
		for _, one := range source.declarations {
			if name := source.text(one.expression); gateName.MatchString(name) {
				r.add(name, "")
			}
		}
	}
}

// text returns the value of a literal or of one of the package's constants, and nothing for other expressions.
func (s source) text(expression ast.Expr) string {
	// A conversion, or a format with its arguments.
	if call, ok := expression.(*ast.CallExpr); ok && (nameOf(call.Fun) == "Feature" || nameOf(call.Fun) == "Sprintf") {
		expression = call.Args[0]
	}
	if name, ok := expression.(*ast.Ident); ok {
		expression = s.declarations[name.Name].expression
	}
	if literal, ok := expression.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		return must(strconv.Unquote(literal.Value))
	}
	return ""
}

func nameOf(function ast.Expr) string {
	switch one := function.(type) {
	case *ast.SelectorExpr:
		return one.Sel.Name
	case *ast.Ident:
		return one.Name
	}
	return ""
}
