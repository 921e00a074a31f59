# Eight shards of a campaign, a container each. `on_kubernetes` puts other names and numbers in,
# starts it and brings back what it found. Kubernetes 1.29 or later.
apiVersion: batch/v1
kind: Job
metadata:
  name: partita-campaign
  labels:
    app.kubernetes.io/part-of: partita
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 8
  # A shard is a function of its number: what was lost is run again, and nothing else.
  backoffLimitPerIndex: 5
  podFailurePolicy:
    rules:
      # The loss of a node does not count as a failure.
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
      # Bad input stays bad.
      - action: FailJob
        onExitCodes:
          operator: In
          values: [2]
  ttlSecondsAfterFinished: 86400
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: shard
          image: my-app:latest
          # The results travel in the log, so that no volume is needed. Kubernetes keeps 10 MiB of a
          # log: a larger shard runs once for each PART, and gives the same bytes each time.
          command: ["/bin/sh", "-ec"]
          args:
            - |
              case $COMPLETE in *",$JOB_COMPLETION_INDEX,"*) exit 0 ;; esac
              cd "$(mktemp -d)"
              tar --no-same-owner -xzf /campaign/files.tgz
              partita campaign shard "$CAMPAIGN" --jobs 1 --out shard.db
              gzip -9n <shard.db | split -b "$PART_BYTES" - shard.part.
              set -- shard.part.*
              shift "$PART"
              echo "==== shard $JOB_COMPLETION_INDEX $#"
              base64 "$1"
          env:
            - name: CAMPAIGN
              value: nightly.campaign
            - name: PARTITA_SHARDS
              value: "8"
            - name: PART
              value: "0" # part
            - name: PART_BYTES
              value: "4000000" # bytes
            - name: COMPLETE
              value: "," # complete
          resources:
            requests:
              cpu: "1"
              memory: 256Mi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: campaign
              mountPath: /campaign
              readOnly: true
      volumes:
        - name: campaign
          configMap:
            name: partita-campaign
