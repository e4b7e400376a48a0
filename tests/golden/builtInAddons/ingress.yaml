apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kubeadm-ha-ingresses
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - networking.k8s.io
        apiVersions:
          - '*'
        operations:
          - CREATE
          - UPDATE
        resources:
          - ingresses
          - ingresses/status
  matchConditions:
    - name: served-by-traefik
      expression: object.spec.?ingressClassName.orValue(object.metadata.?annotations.orValue({})[?"kubernetes.io/ingress.class"].orValue("")) in ["traefik",""]
    - name: not-the-health-check
      expression: request.namespace + "/" + object.metadata.name != "kube-system/traefik-health"
  variables:
    - name: all
      expression: object.metadata.?annotations.orValue({})
    - name: kept
      expression: 'oldObject != null && oldObject.spec == object.spec && oldObject.spec.?ingressClassName.orValue(oldObject.metadata.?annotations.orValue({})[?"kubernetes.io/ingress.class"].orValue("")) == object.spec.?ingressClassName.orValue(object.metadata.?annotations.orValue({})[?"kubernetes.io/ingress.class"].orValue("")) ? oldObject.metadata.?annotations.orValue({}) : {}'
    - name: changed
      expression: variables.all.filter(key, !(key in variables.kept) || variables.kept[key] != variables.all[key])
  validations:
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/(auth-(type|url|secret|tls-[a-z-]+)|basic-auth-secret|jwt-key|oauth)\\z") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(none|off|false)\\z"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/(auth-(type|url|secret|tls-[a-z-]+)|basic-auth-secret|jwt-key|oauth)\\z") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(none|off|false)\\z"))[0] + " asks for a login or a client certificate, which Traefik ignores, so it serves the Ingress to everybody; let the application or a proxy such as oauth2-proxy check its clients and remove the annotation, or set spec.ingressClassName to another controller"'
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/((white|allow)list-source-range|whitelist|allow-list)\\z") && variables.all[key].matches("\\S") && !variables.all[key].matches("(\\A|,)\\s*0\\.0\\.0\\.0/0\\s*(,|\\z)"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/((white|allow)list-source-range|whitelist|allow-list)\\z") && variables.all[key].matches("\\S") && !variables.all[key].matches("(\\A|,)\\s*0\\.0\\.0\\.0/0\\s*(,|\\z)"))[0] + " asks for an allow list, which Traefik ignores, so it serves the Ingress to everybody; let the application check the header X-Real-Ip and remove the annotation, or set spec.ingressClassName to another controller"'
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/((black|deny)list-source-range|blacklist|deny-list)\\z") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A\\z"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/((black|deny)list-source-range|blacklist|deny-list)\\z") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A\\z"))[0] + " asks for a deny list, which Traefik ignores, so it serves the Ingress to everybody; let the application check the header X-Real-Ip and remove the annotation, or set spec.ingressClassName to another controller"'
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/([a-z-]+-snippets?)\\z") && variables.all[key].matches("\\b(deny\\s|auth_(basic|request|jwt)\\s|ssl_verify_client\\s|return\\s+40[13]\\b)") && !variables.all[key].matches("\\A\\z"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\A(([a-z]+\\.)?ingress\\.kubernetes\\.io|haproxy\\.org|haproxy-ingress\\.github\\.io|nginx\\.(org|com))/([a-z-]+-snippets?)\\z") && variables.all[key].matches("\\b(deny\\s|auth_(basic|request|jwt)\\s|ssl_verify_client\\s|return\\s+40[13]\\b)") && !variables.all[key].matches("\\A\\z"))[0] + " restricts access with a snippet, which Traefik ignores, so it serves the Ingress to everybody; let the application check its clients and remove the annotation, or set spec.ingressClassName to another controller"'
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.entrypoints") && variables.all[key].matches("health") && !variables.all[key].matches("\\A\\z"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.entrypoints") && variables.all[key].matches("health") && !variables.all[key].matches("\\A\\z"))[0] + " would replace the health check of the load balancers; name only web and websecure"'
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.priority") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(-[0-9]+|[0-9])\\z"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.priority") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(-[0-9]+|[0-9])\\z"))[0] + " can outrank the routes of other namespaces; remove it, since the longer path wins anyway, or add the namespace to ingress.trustedNamespaces"'
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.pathmatcher") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(Path|PathPrefix)\\z"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.pathmatcher") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(Path|PathPrefix)\\z"))[0] + " can outrank the routes of other namespaces; remove it, since the longer path wins anyway, or add the namespace to ingress.trustedNamespaces"'
    - expression: size(variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.rulesyntax") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(v3|default)\\z"))) == 0
      messageExpression: '"the annotation " + variables.changed.filter(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.rulesyntax") && variables.all[key].matches("\\S") && !variables.all[key].matches("\\A(v3|default)\\z"))[0] + " can outrank the routes of other namespaces; remove it, since the longer path wins anyway, or add the namespace to ingress.trustedNamespaces"'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kubeadm-ha-ingresses
spec:
  policyName: kubeadm-ha-ingresses
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: kubeadm-ha-tls-secrets
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ''
        apiVersions:
          - '*'
        operations:
          - CREATE
          - UPDATE
        resources:
          - secrets
  matchConditions:
    - name: has-data
      expression: has(object.data)
  validations:
    - expression: size(["tls.crt","tls.key","ca.crt"].filter(key, key in object.data && size(object.data[key]) < 6000 && (oldObject == null || oldObject.?data[?key] != object.?data[?key]) && object.data[key].matches("^(L[g-z0-9+/]|[YZa-e])") && object.data[key].matches("^(....)*(L[w-z0-9+/]|.[CSiy][89+/]|..[AEIMQUYcgkosw048]v)") && !object.data[key].matches("LS0tLS1C|0tLS0tQk|tLS0tLUJ"))) == 0
      messageExpression: '["tls.crt","tls.key","ca.crt"].filter(key, key in object.data && size(object.data[key]) < 6000 && (oldObject == null || oldObject.?data[?key] != object.?data[?key]) && object.data[key].matches("^(L[g-z0-9+/]|[YZa-e])") && object.data[key].matches("^(....)*(L[w-z0-9+/]|.[CSiy][89+/]|..[AEIMQUYcgkosw048]v)") && !object.data[key].matches("LS0tLS1C|0tLS0tQk|tLS0tLUJ"))[0] + " is a path, which Traefik would open in its own pod; give the contents of the file, in PEM"'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: kubeadm-ha-tls-secrets
spec:
  policyName: kubeadm-ha-tls-secrets
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: kubeadm-ha-https-redirect
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    resourceRules:
      - apiGroups:
          - networking.k8s.io
        resources:
          - ingresses
        apiVersions:
          - '*'
        operations:
          - CREATE
          - UPDATE
  variables:
    - name: all
      expression: object.metadata.?annotations.orValue({})
    - name: isOwed
      expression: object.spec.?ingressClassName.orValue(object.metadata.?annotations.orValue({})[?"kubernetes.io/ingress.class"].orValue("")) in ["traefik",""] && size(object.spec.?tls.orValue([])) > 0 && !variables.all.exists(key, key.matches("\\Akubeadm-ha/allow-http\\z") && variables.all[key].matches("\\Atrue\\z") || key.matches("\\A(nginx\\.)?ingress\\.kubernetes\\.io/ssl-redirect\\z") && variables.all[key].matches("\\Afalse\\z") || key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.tls\\z") && variables.all[key].matches("\\Atrue\\z") || key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.entrypoints\\z") && variables.all[key].matches("\\A[^,]+\\z"))
    - name: isMissing
      expression: variables.isOwed && !variables.all.exists(key, key.matches("(?i)\\Atraefik\\.ingress\\.kubernetes\\.io/router\\.middlewares\\z"))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: '(variables.isMissing && size(variables.all) == 0 ? [JSONPatch{op: "add", path: "/metadata/annotations", value: {}}] : []) + (variables.isMissing ? [JSONPatch{op: "add", path: "/metadata/annotations/traefik.ingress.kubernetes.io~1router.middlewares", value: "https-only@file"}, JSONPatch{op: "add", path: "/metadata/annotations/kubeadm-ha~1added-redirect", value: "true"}] : []) + (!variables.isOwed && "kubeadm-ha/added-redirect" in variables.all ? [JSONPatch{op: "remove", path: "/metadata/annotations/kubeadm-ha~1added-redirect"}] : []) + (!variables.isOwed && "kubeadm-ha/added-redirect" in variables.all && variables.all[?"traefik.ingress.kubernetes.io/router.middlewares"].orValue("") == "https-only@file" ? [JSONPatch{op: "remove", path: "/metadata/annotations/traefik.ingress.kubernetes.io~1router.middlewares"}] : [])'
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: kubeadm-ha-https-redirect
spec:
  policyName: kubeadm-ha-https-redirect
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: traefik
  namespace: kube-system
  labels:
    k8s-app: traefik
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kubeadm-ha:traefik
rules:
  - apiGroups:
      - ''
    resources:
      - nodes
      - secrets
      - services
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - ingresses
      - ingressclasses
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - networking.k8s.io
    resources:
      - ingresses/status
    verbs:
      - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: kubeadm-ha:traefik
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: kubeadm-ha:traefik
subjects:
  - kind: ServiceAccount
    name: traefik
    namespace: kube-system
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: traefik
  namespace: kube-system
  labels:
    k8s-app: traefik
data:
  middlewares.yaml: |-
    {
      "http": {
        "middlewares": {
          "next-pod": {
            "retry": {
              "attempts": 10
            }
          },
          "https-only": {
            "redirectScheme": {
              "scheme": "https",
              "permanent": true
            }
          },
          "not-stopping": {
            "forwardAuth": {
              "address": "http://127.0.0.1:8081/ping",
              "maxResponseBodySize": 1024,
              "trustForwardHeader": false
            }
          },
          "to-ping": {
            "redirectRegex": {
              "regex": "^.*$",
              "replacement": "/ping"
            }
          }
        },
        "serversTransports": {
          "ping-pods": {
            "forwardingTimeouts": {
              "dialTimeout": "500ms",
              "idleConnTimeout": "2s",
              "readIdleTimeout": "2s",
              "pingTimeout": "2s"
            },
            "maxIdleConnsPerHost": 200
          },
          "any-certificate": {
            "forwardingTimeouts": {
              "dialTimeout": "500ms",
              "idleConnTimeout": "2s"
            },
            "maxIdleConnsPerHost": 200,
            "insecureSkipVerify": true
          }
        }
      }
    }
  certificate.yaml: |-
    {
      "tls": {
        "stores": {
          "default": {
            "defaultCertificate": {
              "certFile": "/config/tls.crt",
              "keyFile": "/config/tls.key"
            }
          }
        }
      }
    }
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: traefik
  labels:
    app.kubernetes.io/managed-by: kubeadm-ha
  annotations:
    ingressclass.kubernetes.io/is-default-class: 'true'
spec:
  controller: traefik.io/ingress-controller
---
apiVersion: v1
kind: Service
metadata:
  name: traefik-health
  namespace: kube-system
  labels:
    k8s-app: traefik
spec:
  clusterIP: None
  selector:
    k8s-app: traefik
  ports:
    - port: 8081
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: traefik-health
  namespace: kube-system
  labels:
    k8s-app: traefik
  annotations:
    traefik.ingress.kubernetes.io/router.entrypoints: health
    traefik.ingress.kubernetes.io/router.middlewares: not-stopping@file,to-ping@file
    traefik.ingress.kubernetes.io/router.priority: '2000000000'
spec:
  ingressClassName: traefik
  rules:
    - http:
        paths:
          - path: /
            pathType: Exact
            backend:
              service:
                name: traefik-health
                port:
                  number: 8081
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: traefik
  namespace: kube-system
  labels:
    k8s-app: traefik
spec:
  selector:
    matchLabels:
      k8s-app: traefik
  minReadySeconds: 5
  template:
    metadata:
      labels:
        k8s-app: traefik
    spec:
      serviceAccountName: traefik
      priorityClassName: system-cluster-critical
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: node-role.kubernetes.io/control-plane
                    operator: Exists
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
      terminationGracePeriodSeconds: 40
      securityContext:
        sysctls:
          - name: net.ipv4.ip_unprivileged_port_start
            value: '0'
      containers:
        - name: traefik
          image: docker.io/library/traefik:v3.7.23
          args:
            - '--global.checknewversion=false'
            - '--log.level=WARN'
            - '--global.aliasheadersstrategy=delete'
            - '--entrypoints.web.address=:80'
            - '--entrypoints.web.transport.lifecycle.requestacceptgracetimeout=5s'
            - '--entrypoints.web.transport.lifecycle.gracetimeout=30s'
            - '--entrypoints.websecure.address=:443'
            - '--entrypoints.websecure.transport.lifecycle.requestacceptgracetimeout=5s'
            - '--entrypoints.websecure.transport.lifecycle.gracetimeout=30s'
            - '--entrypoints.health.address=:8081'
            - '--entrypoints.health.transport.lifecycle.requestacceptgracetimeout=5s'
            - '--entrypoints.health.transport.lifecycle.gracetimeout=30s'
            - '--entrypoints.web.asdefault=true'
            - '--entrypoints.web.proxyprotocol.trustedips=192.168.1.11'
            - '--entrypoints.web.http.middlewares=next-pod@file'
            - '--entrypoints.web.transport.respondingtimeouts.readtimeout=1h'
            - '--entrypoints.websecure.asdefault=true'
            - '--entrypoints.websecure.proxyprotocol.trustedips=192.168.1.11'
            - '--entrypoints.websecure.http.middlewares=next-pod@file'
            - '--entrypoints.websecure.transport.respondingtimeouts.readtimeout=1h'
            - '--entrypoints.websecure.http.tls=true'
            - '--ping.entrypoint=health'
            - '--serverstransport.forwardingtimeouts.dialtimeout=500ms'
            - '--serverstransport.forwardingtimeouts.idleconntimeout=2s'
            - '--providers.providersthrottleduration=200ms'
            - '--providers.file.directory=/config'
            - '--providers.kubernetesingress.allowemptyservices=true'
            - '--providers.kubernetesingress.ingressendpoint.ip=192.168.1.11'
          env:
            - name: GOMEMLIMIT
              value: 900MiB
          ports:
            - name: web
              containerPort: 80
              hostPort: 10080
            - name: websecure
              containerPort: 443
              hostPort: 10443
            - name: health
              containerPort: 8081
              hostPort: 10081
          resources:
            requests:
              cpu: 100m
              memory: 100Mi
            limits:
              memory: 1Gi
          readinessProbe:
            httpGet:
              port: health
              path: /
            timeoutSeconds: 5
            periodSeconds: 2
          livenessProbe:
            httpGet:
              port: health
              path: /ping
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            runAsNonRoot: true
            runAsUser: 65532
            runAsGroup: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            - name: config
              mountPath: /config
              readOnly: true
      volumes:
        - name: config
          projected:
            sources:
              - configMap:
                  name: traefik
                  items:
                    - key: middlewares.yaml
                      path: middlewares.yaml
