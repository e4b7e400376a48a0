// Command cert-manager is the lab's entry point to cert-manager, whose Go module has its controllers, its webhook and its solver, but not
// its programs. The name under which it is started chooses the program. It only knows the flags that the chart gives by default, has no
// leader election, and of the issuers only ACME.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"

	"github.com/cert-manager/cert-manager/internal/webhook"
	"github.com/cert-manager/cert-manager/pkg/api"
	"github.com/cert-manager/cert-manager/pkg/controller/cainjector"
	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	"github.com/cert-manager/cert-manager/pkg/logs"
	"github.com/cert-manager/cert-manager/pkg/webhook/options"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var programs = map[string]func(context.Context, *pflag.FlagSet) error{
	"controller": runControllers,
	"webhook":    runWebhook,
	"cainjector": runInjector,
	"acmesolver": runSolver,
}

func main() {
	name := filepath.Base(os.Args[0])
	flags := pflag.NewFlagSet(name, pflag.ExitOnError)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	ctrl.SetLogger(logs.Log)
	if err := programs[name](logs.NewContext(context.Background(), logs.Log), flags); err != nil {
		log.Fatal(err)
	}
}

func runWebhook(ctx context.Context, flags *pflag.FlagSet) error {
	settings, err := options.NewWebhookConfiguration()
	if err != nil {
		return err
	}
	options.AddConfigFlags(flags, settings)
	_ = flags.Parse(os.Args[1:])
	server, err := webhook.NewCertManagerWebhookServer(logs.Log, *settings)
	if err != nil {
		return err
	}
	return server.Run(ctx)
}

func runInjector(ctx context.Context, _ *pflag.FlagSet) error {
	if err := scheme.AddToScheme(api.Scheme); err != nil {
		return err
	}
	// The injector takes the name of its field manager from the user agent.
	config := ctrl.GetConfigOrDie()
	config.UserAgent = "cert-manager-cainjector"
	// Like the published injector, this one reads Secrets from the API server. It watches only their metadata, so a cache of whole Secrets
	// could still lack the new Secret with the CA, and the injector would not try again.
	uncached := client.Options{Cache: &client.CacheOptions{DisableFor: []client.Object{&corev1.Secret{}}}}
	manager, err := ctrl.NewManager(config, ctrl.Options{Scheme: api.Scheme, Client: uncached})
	if err != nil {
		return err
	}
	kinds := map[string]bool{cainjector.MutatingWebhookConfigurationName: true, cainjector.ValidatingWebhookConfigurationName: true}
	if err := cainjector.RegisterAllInjectors(ctx, manager, cainjector.SetupOptions{EnabledReconcilersFor: kinds}); err != nil {
		return err
	}
	return manager.Start(ctx)
}

func runSolver(_ context.Context, flags *pflag.FlagSet) error {
	var server solver.HTTP01Solver
	flags.IntVar(&server.ListenPort, "listen-port", 8089, "")
	flags.StringVar(&server.Domain, "domain", "", "")
	flags.StringVar(&server.Token, "token", "", "")
	flags.StringVar(&server.Key, "key", "", "")
	_ = flags.Parse(os.Args[1:])
	return server.Listen(logs.Log)
}
