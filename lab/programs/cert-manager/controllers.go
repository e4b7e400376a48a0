package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/cert-manager/cert-manager/pkg/controller"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmechallenges"
	_ "github.com/cert-manager/cert-manager/pkg/controller/acmeorders"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificate-shim/ingresses"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/acme"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/clusterissuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/acme"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"
)

// runControllers runs the controllers that the imports above have registered.
func runControllers(ctx context.Context, flags *pflag.FlagSet) error {
	var settings controller.ContextOptions
	flags.StringVar(&settings.ClusterResourceNamespace, "cluster-resource-namespace", "", "")
	flags.StringVar(&settings.HTTP01SolverImage, "acme-http01-solver-image", "", "")
	flags.IntVar(&settings.MaxConcurrentChallenges, "max-concurrent-challenges", 60, "")
	_ = flags.Parse(os.Args[1:])
	settings.ACMEHTTP01SolverRunAsNonRoot = true
	settings.HTTP01SolverResourceRequestCPU = resource.MustParse("10m")
	settings.HTTP01SolverResourceLimitsCPU = resource.MustParse("1")
	settings.HTTP01SolverResourceRequestMemory = resource.MustParse("64Mi")
	settings.HTTP01SolverResourceLimitsMemory = resource.MustParse("256Mi")
	settings.DNS01CheckRetryPeriod = 10 * time.Second
	settings.DefaultAutoCertificateAnnotations = []string{"kubernetes.io/tls-acme"}
	settings.DefaultIssuerKind, settings.DefaultIssuerGroup = "Issuer", "cert-manager.io"
	settings.CertificateRequestMinimumBackoffDuration, settings.CertificateRequestMaximumBackoffDuration = time.Hour, 32*time.Hour

	factory, err := controller.NewContextFactory(ctx, settings)
	if err != nil {
		return err
	}
	for name, create := range controller.Known() {
		one, err := create(factory)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		go func() { log.Fatal(name, one.Run(2, ctx)) }()
	}
	shared, err := factory.Build()
	if err != nil {
		return err
	}
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	shared.HTTP01ResourceMetadataInformersFactory.Start(ctx.Done())
	// The chart's liveness probe asks this port.
	alive := &http.Server{Addr: ":9403", Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), ReadHeaderTimeout: time.Second}
	return alive.ListenAndServe()
}
