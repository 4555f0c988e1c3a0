apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}
spec:
  containers: [{ name: shop, image: 'shop/front:v1' }]
