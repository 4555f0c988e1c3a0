/** The rule for the TLS Secrets of Ingresses and Gateways. */
import { GATEWAYS, isReferencePermitted } from '#machines/addons/ingress/gateways/gateway-api'
import { INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import { type CertificateUse, isIssuedForAny, listCertificates } from '#manifests/certificates'
import { findGeneratedSecret } from '#manifests/generated-secrets'
import { getKeys } from '#manifests/placeholders'
import { isCopiedToNamespaces } from '#manifests/platform-objects'
import { type ApiObject, objectKey } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { containsName } from '#runtime/cluster-state/queries/object-writers'
import {
  defineReferenceRule,
  describeMissingGrant,
  formatAlternatives,
  listNeighbours,
  listTemplatesIn,
  type PodTemplate,
} from './reference.ts'
import { listCustomHistory, mayActIn, mayOperatorCreate, wasGranted } from './suppliers.ts'

/** Custom resources that commonly stand for a Secret, such as VaultStaticSecret and OnePasswordItem. */
const SECRET_KIND = /Secret|Certificate|Password/

const mentionsName = (object: object, name: string): boolean => containsName(JSON.stringify(object), name)

function isSupplied(history: ObjectHistory, { name, namespace }: CertificateUse): boolean {
  const reachesNamespace = (object: ApiObject): boolean => mayActIn(object, namespace) || isCopiedToNamespaces(object)
  const generatesSecret = (object: ApiObject): boolean => {
    const generated = findGeneratedSecret(object)
    return generated ? generated.name === name : SECRET_KIND.test(object.kind) && mentionsName(object, name)
  }
  // A Job that makes a certificate often has the name only in a mounted script.
  const mayWriteSecret = ({ workload, pod }: PodTemplate): boolean =>
    (workload.kind === 'Job' || mentionsName(pod.spec, name)) && wasGranted(history, pod, 'create', 'secrets')
  return (
    history.list('secrets').some((secret) => secret.metadata.name === name && reachesNamespace(secret)) ||
    listCustomHistory(history).filter(generatesSecret).some(reachesNamespace) ||
    listTemplatesIn(history, namespace).some(mayWriteSecret) ||
    mayOperatorCreate(history, name, namespace)
  )
}

function findProblem(history: ObjectHistory, use: CertificateUse, uses: readonly CertificateUse[]) {
  const { from, name, namespace } = use
  if (!isIssuedForAny(uses, use) && !isSupplied(history, use)) {
    const certificates = history.list('secrets').filter((secret) => getKeys(secret).includes('tls.crt'))
    const candidates = listNeighbours(certificates, name, namespace).map(objectKey)
    return {
      problem: `nothing ever supplied it ${formatAlternatives('TLS Secrets', `${namespace}/${name}`, candidates)}`,
    }
  }
  if (isReferencePermitted(history.listVersions, from, { kind: 'Secret', name, namespace }))
    return { problem: undefined }
  return describeMissingGrant(from, namespace)
}

export const tlsSecret = defineReferenceRule({
  id: 'broken-reference',
  resolve(history) {
    const uses = [...history.list(INGRESSES), ...history.list(GATEWAYS)].flatMap(listCertificates)
    return uses.map((use) => ({
      from: use.from,
      claim: `takes a certificate from the Secret ${use.namespace}/${use.name}`,
      target: `Secret/${use.namespace}/${use.name}`,
      ...findProblem(history, use, uses),
    }))
  },
  fix: 'Correct the name, or add the missing object to the test. If your cluster has it, list it under the option `provided`.',
})
