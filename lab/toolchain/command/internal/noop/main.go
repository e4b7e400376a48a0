// Command noop is the command plugin without its commands: every resource is accepted and kept in
// the state as the real one keeps it, and no host is contacted. The benchmark uses it to measure
// the overhead of Pulumi for a stack with many hosts.
package main

import (
	"context"
	"fmt"
	"os"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"kubeadm-ha/lab/toolchain/command/provider"
)

// version is the npm package's; the build sets it.
var version = "0.0.0"

// copyToRemote is the type whose outputs are its inputs.
const copyToRemote = "command:remote:CopyToRemote"

func main() {
	real := provider.New()
	noop := real
	noop.Create = func(ctx context.Context, req p.CreateRequest) (p.CreateResponse, error) {
		given := req.Properties
		if req.Urn.Type() == copyToRemote && !req.DryRun {
			return p.CreateResponse{ID: digest(req.Urn.Name())[:8], Properties: given}, nil
		}
		// Without commands the real plugin contacts no host.
		req.Properties = given.Delete("create", "update")
		resp, err := real.Create(ctx, req)
		if err != nil || req.DryRun {
			return resp, err
		}
		resp.Properties = kept(resp.Properties, given, printed(req.Urn.Name()))
		return resp, nil
	}
	noop.Update = func(ctx context.Context, req p.UpdateRequest) (p.UpdateResponse, error) {
		given := req.Inputs
		if req.Urn.Type() == copyToRemote && !req.DryRun {
			return p.UpdateResponse{Properties: given}, nil
		}
		req.Inputs = given.Delete("create", "update")
		resp, err := real.Update(ctx, req)
		if err != nil || req.DryRun {
			return resp, err
		}
		resp.Properties = kept(resp.Properties, given, printed(req.Urn.Name()))
		return resp, nil
	}
	noop.Delete = func(context.Context, p.DeleteRequest) error { return nil }
	if err := p.RunProvider(context.Background(), provider.Name, version, noop); err != nil {
		fmt.Fprintf(os.Stderr, "pulumi-resource-command (noop): %v\n", err)
		os.Exit(1)
	}
}

// kept is the state of the real plugin: the inputs with their commands, and the output.
func kept(state, given property.Map, stdout string) property.Map {
	for _, name := range []string{"create", "update"} {
		if value, ok := given.GetOk(name); ok {
			state = state.Set(name, value)
		}
	}
	return state.Set("stdout", property.New(stdout)).Set("stderr", property.New(""))
}
