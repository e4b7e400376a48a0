package main

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"os/exec"
	"path/filepath"
	"strings"
)

type declaration struct {
	expression ast.Expr
	file       *ast.File
}

// A source is a parsed package: its files, and its types, constants and variables by name.
type source struct {
	files        []*ast.File
	declarations map[string]declaration
}

var (
	folders = map[string]string{}
	parsed  = map[string]source{}
)

// source returns a package of the reader's release. It is empty if the release does not have it.
func (r reader) source(pkg string) source {
	for module, version := range r.modules {
		if inner, ok := strings.CutPrefix(pkg, module+"/"); ok {
			folder := filepath.Join(download(module+"@"+version), inner)
			if _, ok := parsed[folder]; !ok {
				parsed[folder] = parse(folder)
			}
			return parsed[folder]
		}
	}
	log.Fatalf("%s is in none of the modules", pkg)
	return source{}
}

// download returns the folder of a module.
func download(module string) string {
	if folders[module] == "" {
		output, err := exec.Command("go", "mod", "download", "-json", module).Output()
		if err != nil {
			log.Fatalf("cannot download %s: %s", module, output)
		}
		var result struct{ Dir string }
		must(0, json.Unmarshal(output, &result))
		folders[module] = result.Dir
	}
	return folders[module]
}

func parse(folder string) source {
	result := source{declarations: map[string]declaration{}}
	for _, name := range must(filepath.Glob(folder + "/*.go")) {
		if strings.HasSuffix(name, "_test.go") || strings.Contains(filepath.Base(name), "generated") {
			continue
		}
		file := must(parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution))
		result.files = append(result.files, file)
		ast.Inspect(file, func(node ast.Node) bool {
			switch one := node.(type) {
			case *ast.TypeSpec:
				result.declarations[one.Name.Name] = declaration{one.Type, file}
			case *ast.ValueSpec:
				if len(one.Values) > 0 {
					result.declarations[one.Names[0].Name] = declaration{one.Values[0], file}
				}
			case *ast.FuncDecl:
				return false
			}
			return true
		})
	}
	return result
}
