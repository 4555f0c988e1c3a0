import { defineController, scenario } from 'kube-orrery'

/** After a crash between its two writes, this controller never creates the second ConfigMap. */
const copier = defineController({
  name: 'copier',
  for: 'serviceaccounts',
  reconcile({ metadata }, { client }) {
    if (metadata.name !== 'source' || client.get('configmaps', 'first') !== undefined) return
    for (const name of ['first', 'second']) client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })
  },
})

export default scenario('searched', { nodes: 0, controllers: [copier] }, ({ kubectl, eventually }) => {
  kubectl('create serviceaccount source')
  eventually('both copies exist', (c) => c.exists('configmap', 'second'), { within: '1m', stableFor: 0 })
})
