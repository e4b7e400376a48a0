// Package ext has the two types through which other editions of Traefik add fields to its dynamic configuration. The lab adds no field.
package ext

// HTTP is embedded in Traefik's HTTP configuration.
type HTTP struct{}

// Router is embedded in each of Traefik's HTTP routers.
type Router struct{}
