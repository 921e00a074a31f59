# A cluster of the stock application kv. Its nodes and clients share a secret:
#     head -c 24 /dev/urandom | base64 | kubectl create secret generic kv --from-file=kv=/dev/stdin
#     kubectl apply -f deploy/kubernetes.yaml
#
# The image is `partita` (deploy/image). A rolling update restarts one node after the other. To grow:
#     kubectl scale statefulset kv --replicas=5
#     kubectl exec kv-3 -- partita ask --secret-file /secret/kv 127.0.0.1:9000 join kv-0 kv-3
#     kubectl exec kv-4 -- partita ask --secret-file /secret/kv 127.0.0.1:9000 join kv-0 kv-4
# To shrink, the last ones leave first:
#     kubectl exec kv-4 -- partita ask --secret-file /secret/kv 127.0.0.1:9000 leave kv-4
apiVersion: v1
kind: Service
metadata:
  name: kv
  labels: {app: kv}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes find each other before they are ready
  selector: {app: kv}
  ports:
    - {name: nodes, port: 9000}
    - {name: metrics, port: 9100}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: kv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: kv}
---
# Nodes look for pods by the API, which knows them before DNS does.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: kv
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kv
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kv
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: kv}
subjects:
  - {kind: ServiceAccount, name: kv}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kv
spec:
  serviceName: kv
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: kv}
  template:
    metadata:
      labels: {app: kv}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9100"}
    spec:
      serviceAccountName: kv
      terminationGracePeriodSeconds: 30
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: node
          image: partita
          imagePullPolicy: IfNotPresent
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          args:
            - node
            - --app=kv
            - --name=$(POD)
            - --listen=0.0.0.0:9000
            - --advertise=$(POD).kv:9000
            - --discover=kubernetes:app=kv:9000/interval=5s
            - --metrics=0.0.0.0:9100
            - --data=/data
            - --drain=25s
            - --secret-file=/secret/kv
            - nodes=kv-0,kv-1,kv-2
          ports:
            - {name: nodes, containerPort: 9000}
            - {name: metrics, containerPort: 9100}
          startupProbe:
            tcpSocket: {port: nodes}
            failureThreshold: 30
            periodSeconds: 1
          readinessProbe:
            exec: # asks this node alone: one that is down must not make the others unready
              command: [partita, members, --secret-file=/secret/kv, --timeout=2s, "127.0.0.1:9000"]
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /metrics, port: metrics}
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 100m, memory: 128Mi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /secret, readOnly: true}
      volumes:
        - name: secret
          secret: {secretName: kv, defaultMode: 288} # 0440
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
