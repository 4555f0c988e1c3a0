import { CoreV1Api, KubeConfig, PatchStrategy, setHeaderOptions, Watch } from '@kubernetes/client-node'

const config = new KubeConfig()
config.loadFromCluster()
const api = config.makeApiClient(CoreV1Api)
const namespace = 'default'
const { items, metadata } = await api.listNamespacedConfigMap({ namespace, fieldSelector: 'metadata.name=report' })
console.log('list', items[0].metadata.name)
await new Watch(config).watch(
  `/api/v1/namespaces/${namespace}/configmaps`,
  { resourceVersion: metadata.resourceVersion },
  (type, { data }) => console.log(type, data.term),
  (error) => console.log('ended', error?.name),
)
const asMergePatch = setHeaderOptions('Content-Type', PatchStrategy.MergePatch)
await api.patchNamespacedConfigMap({ namespace, name: 'report', body: { data: { term: 'é' } } }, asMergePatch)
await api.listNamespacedSecret({ namespace }).catch(({ code }) => console.log('secrets', code))
// The watch ends by itself, but the pod must keep running.
setInterval(() => {}, 3_600_000)
