apiVersion: v1
kind: Service
metadata:
  name: {{ include "grey.name" . }}-peers
  {{- include "grey.metadata" . | nindent 2 }}
    app.kubernetes.io/component: peers
spec:
  clusterIP: None
  # A pod becomes ready only after the nodes have found each other.
  publishNotReadyAddresses: true
  selector:
    {{- include "grey.nodeLabels" . | nindent 4 }}
  ports:
    {{- include "grey.clientPorts" . | nindent 4 }}
    - {name: raft, port: 9080, targetPort: raft}
    - {name: gossip, port: 7946, targetPort: gossip}
    - {name: gossip-udp, port: 7946, targetPort: gossip-udp, protocol: UDP}
    - {name: metrics, port: 10080, targetPort: metrics}
---
# Resolves to the pods behind the client service. The drain job waits for pods to leave it.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "grey.name" . }}-ready
  {{- include "grey.metadata" . | nindent 2 }}
spec:
  clusterIP: None
  selector:
    {{- include "grey.nodeLabels" . | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "grey.name" . }}
  {{- include "grey.metadata" . | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "grey.nodeLabels" . | nindent 4 }}
  ports:
    {{- include "grey.clientPorts" . | nindent 4 }}
