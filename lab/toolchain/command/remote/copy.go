package remote

import (
	"context"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi-go-provider/infer/types"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
)

// CopyToRemote puts one local file on a host. It has neither Read nor Delete: a file that was changed
// on the host goes unnoticed, and the file stays when the resource goes.
type CopyToRemote struct{}

// CopyInputs are the properties a program gives a CopyToRemote.
type CopyInputs struct {
	Connection *Connection          `pulumi:"connection" provider:"secret"`
	Source     types.AssetOrArchive `pulumi:"source"`
	RemotePath string               `pulumi:"remotePath"`
	Triggers   *[]any               `pulumi:"triggers,optional" provider:"replaceOnChanges"`
}

// CopyOutputs are the whole state. Of the file it has the local path and the hash, not the content.
type CopyOutputs struct{ CopyInputs }

var (
	_ infer.CustomCheck[CopyInputs]                 = (*CopyToRemote)(nil)
	_ infer.CustomResource[CopyInputs, CopyOutputs] = (*CopyToRemote)(nil)
	_ infer.CustomUpdate[CopyInputs, CopyOutputs]   = (*CopyToRemote)(nil)
)

// Annotate describes the resource.
func (c *CopyToRemote) Annotate(a infer.Annotator) {
	a.Describe(&c, "A local file to copy to a remote host over SFTP.")
}

// Annotate describes the properties.
func (c *CopyInputs) Annotate(a infer.Annotator) {
	a.Describe(&c.Connection, "How to reach the host.")
	a.Describe(&c.Source, "The file to copy, as a FileAsset.")
	a.Describe(&c.RemotePath, "The file to write, or an existing folder to write it into.")
	a.Describe(&c.Triggers, "Values whose change replaces the resource.")
}

// Check accepts a FileAsset only. A source that a preview does not know yet is refused, as it is by
// the official plugin.
func (*CopyToRemote) Check(ctx context.Context, req infer.CheckRequest) (infer.CheckResponse[CopyInputs], error) {
	inputs, failures, err := infer.DefaultCheck[CopyInputs](ctx, req.NewInputs)
	refuse := func(reason string) {
		failures = append(failures, p.CheckFailure{Property: "asset", Reason: reason})
	}
	switch file := inputs.Source.Asset; {
	case file == nil && inputs.Source.Archive == nil:
		refuse("either asset or archive must be set")
	case file == nil || !file.IsPath():
		refuse("the lab's plugin copies nothing but a FileAsset")
	}
	return infer.CheckResponse[CopyInputs]{Inputs: inputs, Failures: failures}, err
}

// Create copies the file. In a preview the host is not contacted.
func (*CopyToRemote) Create(
	ctx context.Context, req infer.CreateRequest[CopyInputs],
) (infer.CreateResponse[CopyOutputs], error) {
	id, err := resource.NewUniqueHex("", 8, 0)
	if err == nil && !req.DryRun {
		err = req.Inputs.upload(ctx)
	}
	return infer.CreateResponse[CopyOutputs]{ID: id, Output: CopyOutputs{req.Inputs}}, err
}

// Update copies the file again if its content or its place on the host is another. A changed
// connection is only recorded, even if it leads to another host.
func (*CopyToRemote) Update(
	ctx context.Context, req infer.UpdateRequest[CopyInputs, CopyOutputs],
) (infer.UpdateResponse[CopyOutputs], error) {
	before, now := req.State, req.Inputs
	var err error
	if !req.DryRun && (now.Source.Asset.Hash != before.Source.Asset.Hash || now.RemotePath != before.RemotePath) {
		err = now.upload(ctx)
	}
	return infer.UpdateResponse[CopyOutputs]{Output: CopyOutputs{now}}, err
}
