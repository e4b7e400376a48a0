# Takes a CertificateSigningRequest, and keeps it if nobody has answered it, and a kubelet may still wait for it. A kubelet gives up a
# request after 15 minutes, and makes another. 960 seconds are those 15 minutes and one more. jq must run with TZ=UTC.
def still_waiting: select((.status.conditions // []) == [] and now - (.metadata.creationTimestamp | fromdate) < 960);
