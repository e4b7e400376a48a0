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
      - configmaps
      - namespaces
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
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - '*'
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - gateway.networking.k8s.io
    resources:
      - '*/status'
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
      terminationGracePeriodSeconds: 40
      securityContext:
        sysctls:
          - name: net.ipv4.ip_unprivileged_port_start
            value: '0'
      containers:
        - name: traefik
          image: docker.io/library/traefik:v3.7.13
          args:
            - '--global.checknewversion=false'
            - '--log.level=WARN'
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
            - '--entrypoints.websecure.asdefault=true'
            - '--entrypoints.websecure.proxyprotocol.trustedips=192.168.1.11'
            - '--entrypoints.websecure.http.middlewares=next-pod@file'
            - '--entrypoints.websecure.http.tls=true'
            - '--ping.entrypoint=health'
            - '--serverstransport.forwardingtimeouts.dialtimeout=500ms'
            - '--providers.providersthrottleduration=200ms'
            - '--providers.file.directory=/config'
            - '--providers.kubernetesingress.allowemptyservices=true'
            - '--providers.kubernetesingress.ingressendpoint.ip=192.168.1.11'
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
