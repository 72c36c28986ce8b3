// Command schemas prints the schemas that etcdctl-j decodes Kubernetes' objects with. It reads Go
// types, because the .proto files do not say how a field appears in JSON. KubernetesSchemas.java
// describes the output.
//
//	schemas API APIMACHINERY    the folders of the modules k8s.io/api and k8s.io/apimachinery
package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

const machinery = "k8s.io/apimachinery/pkg/"

// The decoder has code for these types, whose JSON does not follow from their fields.
var builtIn = map[string]string{
	machinery + "api/resource.Quantity":   "quantity",
	machinery + "apis/meta/v1.FieldsV1":   "document",
	machinery + "apis/meta/v1.MicroTime":  "microtime",
	machinery + "apis/meta/v1.Time":       "time",
	machinery + "runtime.RawExtension":    "document",
	machinery + "util/intstr.IntOrString": "intorstring",
}

// A declaration is a named type, with what is needed to resolve the names in it.
type declaration struct {
	pkg     string
	imports map[string]string
	spec    *ast.TypeSpec
}

var (
	declarations = map[string]declaration{} // by import path and name
	apiVersions  = map[string]string{}      // by import path
	messages     = map[string]string{}      // the fields of each message, by its name in the output
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func load(pkg, folder string) {
	for _, name := range must(filepath.Glob(folder + "/*.go")) {
		if strings.Contains(filepath.Base(name), "generated") || strings.HasSuffix(name, "_test.go") {
			continue
		}
		imports := map[string]string{}
		ast.Inspect(must(parser.ParseFile(token.NewFileSet(), name, nil, 0)), func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				return false
			case *ast.ImportSpec:
				imported := must(strconv.Unquote(node.Path.Value))
				if node.Name != nil {
					imports[node.Name.Name] = imported
				} else {
					imports[path.Base(imported)] = imported
				}
			case *ast.TypeSpec:
				declarations[pkg+"."+node.Name.Name] = declaration{pkg, imports, node}
			case *ast.ValueSpec:
				if node.Names[0].Name == "GroupName" {
					group := must(strconv.Unquote(node.Values[0].(*ast.BasicLit).Value))
					apiVersions[pkg] = path.Join(group, path.Base(pkg))
				}
			}
			return true
		})
	}
}

// resolve returns the decoder's notation for a named type, and adds the messages that it needs.
func resolve(name string) string {
	if known, ok := builtIn[name]; ok {
		return known
	}
	d, ok := declarations[name]
	if !ok {
		log.Fatalf("the decoder does not know the type %s", name)
	}
	notation := d.notation(d.spec.Type)
	if notation == "[]string" {
		return "strings" // A named slice is wrapped in a message.
	}
	return notation
}

func (d declaration) notation(expr ast.Expr) string {
	switch expr := expr.(type) {
	case *ast.StarExpr:
		return "*" + d.notation(expr.X)
	case *ast.ArrayType:
		if fmt.Sprint(expr.Elt) == "byte" {
			return "bytes"
		}
		return "[]" + d.notation(expr.Elt)
	case *ast.MapType:
		return "{}" + d.notation(expr.Value)
	case *ast.SelectorExpr:
		return resolve(d.imports[fmt.Sprint(expr.X)] + "." + expr.Sel.Name)
	case *ast.Ident:
		switch expr.Name {
		case "int32", "int64":
			return "int"
		case "string", "bool":
			return expr.Name
		}
		return resolve(d.pkg + "." + expr.Name)
	}
	return d.message(expr.(*ast.StructType))
}

func (d declaration) message(of *ast.StructType) string {
	scope := apiVersions[d.pkg] + "."
	name := scope + d.spec.Name.Name
	if _, ok := messages[name]; ok {
		return name
	}
	messages[name] = "" // A type may contain itself.
	for _, field := range of.Fields.List {
		if isTypeMeta(field) {
			continue
		}
		tag := reflect.StructTag(must(strconv.Unquote(field.Tag.Value)))
		json := strings.Split(tag.Get("json"), ",")
		if json[0] == "" && len(field.Names) > 0 {
			json[0] = field.Names[0].Name
		}
		notation := d.notation(field.Type)
		element := strings.TrimLeft(notation, "*[]{}")
		notation = strings.TrimSuffix(notation, element) + strings.TrimPrefix(element, scope)
		if slices.Contains(json[1:], "omitzero") {
			notation += "!"
		} else if slices.Contains(json[1:], "omitempty") {
			notation += "?"
		}
		number := strings.Split(tag.Get("protobuf"), ",")[1]
		messages[name] += fmt.Sprintf(" %s:%s:%s", number, cmp.Or(json[0], "-"), notation)
	}
	return name
}

func isTypeMeta(field *ast.Field) bool {
	name := field.Type
	if selector, ok := name.(*ast.SelectorExpr); ok {
		name = selector.Sel
	}
	return fmt.Sprint(name) == "TypeMeta"
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: schemas API APIMACHINERY")
	}
	api := filepath.Clean(os.Args[1])
	for _, folder := range must(filepath.Glob(api + "/*/v*")) {
		load("k8s.io/api"+strings.TrimPrefix(folder, api), folder)
	}
	candidates := maps.Clone(declarations)
	for _, pkg := range []string{"apis/meta/v1", "types"} {
		load(machinery+pkg, filepath.Join(os.Args[2], "pkg", pkg))
	}
	for name, d := range candidates {
		of, ok := d.spec.Type.(*ast.StructType)
		if ok && slices.ContainsFunc(of.Fields.List, isTypeMeta) && !strings.HasSuffix(name, "List") {
			resolve(name)
		}
	}
	fmt.Printf("# Derived from k8s.io/%s and k8s.io/%s.\n", filepath.Base(api), filepath.Base(os.Args[2]))
	fmt.Println("# Copyright The Kubernetes Authors. Licensed under the Apache License, Version 2.0.")
	fmt.Println("# Generated by testing/kubernetes/kubernetes-schemas --write. Do not edit.")
	for _, name := range slices.Sorted(maps.Keys(messages)) {
		fmt.Println(name + messages[name])
	}
}
