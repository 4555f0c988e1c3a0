/** The schemas of the options that list a cluster's classes. Each field has the meaning that it has in the object. */

import * as v from 'valibot'
import { validateDns1123Subdomain } from '#api/validation/common/formats'
import { booleanSchema, closedObject, listOf, oneOf, stringOf, wholeNumber } from '#base/schema'

const nameSchema = (example: string) =>
  stringOf(`a lowercase name such as "${example}"`, (name) => validateDns1123Subdomain(name).length === 0)

const controllerSchema = stringOf('a name such as "traefik.io/ingress-controller"', (name) =>
  /^[a-z\d.-]+\/\S+$/.test(name),
)

const hasUniqueNames = <T extends { readonly name: string }>() =>
  v.check<readonly T[], string>(
    (classes) => new Set(classes.map(({ name }) => name)).size === classes.length,
    'two classes have the same name',
  )

const storageClassSchema = closedObject({
  /** The name that a claim has in `storageClassName`. */
  name: nameSchema('gp3'),
  /** The driver that creates the volumes, such as `'ebs.csi.aws.com'` or `'rancher.io/local-path'`. */
  provisioner: stringOf('a name such as "ebs.csi.aws.com"', (name) => /^([a-z\d.-]+\/)?\w[\w.-]*$/i.test(name)),
  /** Whether a claim that names no class gets this one. Default false. */
  default: v.exactOptional(booleanSchema),
  /** When a claim gets its volume. Default `'Immediate'`. */
  volumeBindingMode: v.exactOptional(oneOf<string>(['Immediate', 'WaitForFirstConsumer'])),
  /** What happens to a volume whose claim is deleted. Default `'Delete'`. */
  reclaimPolicy: v.exactOptional(oneOf<string>(['Delete', 'Retain'])),
  /** Whether a claim may grow. Default false. */
  allowVolumeExpansion: v.exactOptional(booleanSchema),
})
export const storageClassesSchema = v.pipe(listOf(storageClassSchema), hasUniqueNames())

const ingressClassSchema = closedObject({
  /** The name that an Ingress has in `ingressClassName`. */
  name: nameSchema('traefik'),
  /** The class's `spec.controller`, which decides the delays and retries of its Ingresses. */
  controller: controllerSchema,
  /** Whether an Ingress that names no class gets this one. Default false. */
  default: v.exactOptional(booleanSchema),
})
export const ingressClassesSchema = v.pipe(listOf(ingressClassSchema), hasUniqueNames())

const gatewayClassSchema = closedObject({
  /** The name that a Gateway has in `gatewayClassName`. */
  name: nameSchema('istio'),
  /** The class's `spec.controllerName`, which decides the delays and retries of its routes. Default: unknown. */
  controller: v.exactOptional(controllerSchema),
})
export const gatewayClassesSchema = v.pipe(listOf(gatewayClassSchema), hasUniqueNames())

const priorityClassSchema = closedObject({
  /** The name that a pod has in `priorityClassName`. */
  name: v.pipe(
    nameSchema('batch'),
    v.check((name) => !name.startsWith('system-'), 'every cluster has the classes whose names start with "system-"'),
  ),
  /** The priority of its pods. */
  value: wholeNumber(-(2 ** 31), 1_000_000_000),
  /** Whether a pod that names no class gets this one (`globalDefault`). Default false. */
  default: v.exactOptional(booleanSchema),
  /** Whether its pods may evict others. Default `'PreemptLowerPriority'`. */
  preemptionPolicy: v.exactOptional(oneOf<string>(['PreemptLowerPriority', 'Never'])),
})
export const priorityClassesSchema = v.pipe(
  listOf(priorityClassSchema),
  hasUniqueNames(),
  v.check((classes) => classes.filter((each) => each.default).length <= 1, 'only one class can be the default'),
)

export const apiGroupsSchema = listOf(nameSchema('cert-manager.io'))
