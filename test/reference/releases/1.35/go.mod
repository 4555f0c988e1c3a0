module recorder

go 1.27.0

require (
	k8s.io/api v0.35.12
	k8s.io/apiextensions-apiserver v0.35.12
	k8s.io/apimachinery v0.35.12
	k8s.io/kube-aggregator v0.35.12
)
