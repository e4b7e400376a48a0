package main

import (
	"crypto/sha256"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// printed is what the step with this logical name prints on a healthy host, as far as the program
// reads it or hands it on. Whatever identifies a machine differs from host to host.
func printed(name string) string {
	id := digest(name)
	switch name[strings.LastIndex(name, "-")+1:] {
	case "preflight":
		return fmt.Sprintf("sftp yes\nmachine-id %s\nproduct_uuid %s\nhostname %s", id[:32], id[32:], name)
	case "certificates", "members":
		// The time makes the steps that depend on these run again.
		return strconv.FormatInt(time.Now().Unix(), 10)
	case "join":
		return strings.Join([]string{id[:8], id[8:12], id[12:16], id[16:20], id[20:32]}, "-")
	case "verify":
		return `{"nodes":5,"controlPlanes":3,"etcdMembers":3,"podNetwork":true,"unavailable":[],` +
			`"verifiedAt":"2026-12-17T08:00:00Z"}`
	default:
		return ""
	}
}

func digest(text string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
}
