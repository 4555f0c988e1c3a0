/** The objects with which the server confines a test. */
import type { PriorityClass } from 'kubernetes-types/scheduling/v1.js'
import { ACCOUNT_NAME, HIDDEN_LABELS, POLICY_MESSAGE_PREFIX, RUN_LABEL } from '../names.ts'
import { NAMESPACES_PATH } from '../paths.ts'
import type { Discovery } from './preflight.ts'

const RBAC = 'rbac.authorization.k8s.io'
const RBAC_PATH = `/apis/${RBAC}/v1`
const ADMISSION_PATH = '/apis/admissionregistration.k8s.io/v1'
const READ = ['get', 'list', 'watch']
const WRITE = ['create', 'update', 'patch', 'delete', 'deletecollection']
const PREEMPTION = "a priority above the cluster's default, which can preempt the pods of other namespaces"

/** What a test may read outside its namespace. */
const CLUSTER_RULES = Object.entries({
  '': ['nodes', 'persistentvolumes'],
  'apiextensions.k8s.io': ['customresourcedefinitions'],
  'metrics.k8s.io': ['nodes'],
  'networking.k8s.io': ['ingressclasses'],
  'node.k8s.io': ['runtimeclasses'],
  'scheduling.k8s.io': ['priorityclasses'],
  'storage.k8s.io': ['storageclasses', 'csidrivers'],
}).map(([group, resources]) => ({ apiGroups: [group], resources, verbs: READ }))

export const NAMESPACE_LABELS = {
  [RUN_LABEL]: 'true',
  'pod-security.kubernetes.io/enforce': 'baseline',
  // Only pods are enforced. The warning reveals a workload whose pods will be denied.
  'pod-security.kubernetes.io/warn': 'baseline',
}

/** Returns each object with the path at which it is created. The Namespace owns those that are not inside it. */
export function listGuards(
  namespace: string,
  uid: string,
  discovery: Discovery,
  priorityClasses: readonly PriorityClass[],
): [path: string, object: object][] {
  const inside = { name: ACCOUNT_NAME, labels: HIDDEN_LABELS }
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Namespace', name: namespace, uid }]
  const outside = { name: namespace, labels: HIDDEN_LABELS, ownerReferences }
  const bind = (kind: string, metadata: { name: string }) => ({
    metadata,
    subjects: [{ kind: 'ServiceAccount', name: ACCOUNT_NAME, namespace }],
    roleRef: { apiGroup: RBAC, kind, name: metadata.name },
  })
  const policy = createPolicy(namespace, priorityClasses)
  const policyBinding = { policyName: namespace, validationActions: ['Deny'] }
  return [
    [`${ADMISSION_PATH}/validatingadmissionpolicies`, { metadata: outside, spec: policy }],
    [`${ADMISSION_PATH}/validatingadmissionpolicybindings`, { metadata: outside, spec: policyBinding }],
    [`${NAMESPACES_PATH}/${namespace}/serviceaccounts`, { metadata: inside }],
    [`${RBAC_PATH}/clusterroles`, { metadata: outside, rules: CLUSTER_RULES }],
    [`${RBAC_PATH}/clusterrolebindings`, bind('ClusterRole', outside)],
    [`${RBAC_PATH}/namespaces/${namespace}/roles`, { metadata: inside, rules: listNamespaceRules(discovery) }],
    [`${RBAC_PATH}/namespaces/${namespace}/rolebindings`, bind('Role', inside)],
  ]
}

function listNamespaceRules({ groups, coreResources }: Discovery): object[] {
  // No server has the group `extensions` any more, but many Roles still name it.
  const otherGroups = [...groups.filter((group) => group !== RBAC), 'extensions']
  return [
    // RBAC counts a Namespace as being inside itself, so a wildcard would let the test remove its Pod Security labels.
    { apiGroups: [''], resources: coreResources, verbs: ['*'] },
    { apiGroups: [''], resources: ['namespaces'], verbs: READ },
    { apiGroups: otherGroups, resources: ['*'], verbs: ['*'] },
    // Without `escalate`, no Role can exceed this one. `bind` lets a RoleBinding be applied before its Role.
    { apiGroups: [RBAC], resources: ['roles', 'rolebindings'], verbs: [...READ, ...WRITE, 'bind'] },
    { apiGroups: [RBAC], resources: ['clusterroles'], resourceNames: ['view', 'edit', 'admin'], verbs: ['bind'] },
  ]
}

/** Returns the priority of a pod that names no class. Of several default classes, the server takes the lowest. */
function findDefaultPriority(priorityClasses: readonly PriorityClass[]): number {
  const values = priorityClasses.filter(({ globalDefault }) => globalDefault).map(({ value }) => value)
  return values.length > 0 ? Math.min(...values) : 0
}

/** A policy, unlike a ResourceQuota, is not among the test's objects. It also binds pods and controllers. */
function createPolicy(namespace: string, priorityClasses: readonly PriorityClass[]): object {
  const match = (group: string, resources: string[], operations: string[]) => ({
    apiGroups: [group],
    apiVersions: ['*'],
    resources,
    operations,
  })
  const refuse = (what: string, resources: string[], condition: string) => ({
    expression: `!(request.resource.resource in ${JSON.stringify(resources)} && ${condition})`,
    message: POLICY_MESSAGE_PREFIX + what,
    reason: 'Forbidden',
  })
  const defaultPriority = findDefaultPriority(priorityClasses)
  const preemptingClasses = priorityClasses
    .filter(({ value, preemptionPolicy }) => value > defaultPriority && preemptionPolicy !== 'Never')
    .map(({ metadata }) => metadata?.name)
  // A template has only the name of its class. Refusing it fails the command, instead of a controller later.
  const refusePreemptingClass = (resources: string[], podSpec: string) =>
    refuse(
      PREEMPTION,
      resources,
      `has(${podSpec}.priorityClassName) && ${podSpec}.priorityClassName in ${JSON.stringify(preemptingClasses)}`,
    )
  const workloads = ['deployments', 'replicasets', 'statefulsets', 'daemonsets']
  const isByTest = `request.userInfo.username.startsWith('system:serviceaccount:${namespace}:')`
  return {
    failurePolicy: 'Fail',
    matchConstraints: {
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
      resourceRules: [
        match('', ['services', 'pods', 'replicationcontrollers'], ['CREATE', 'UPDATE']),
        match('apps', workloads, ['CREATE', 'UPDATE']),
        match('batch', ['jobs', 'cronjobs'], ['CREATE', 'UPDATE']),
        match('', ['serviceaccounts', 'namespaces', 'namespaces/status', 'namespaces/finalize'], ['UPDATE', 'DELETE']),
        match(RBAC, ['roles', 'rolebindings'], ['UPDATE', 'DELETE']),
      ],
    },
    validations: [
      refuse(
        'a Service of type LoadBalancer, which can get a public address',
        ['services'],
        "object.spec.type == 'LoadBalancer'",
      ),
      refuse(
        "externalIPs, which can capture the cluster's traffic",
        ['services'],
        'has(object.spec.externalIPs) && size(object.spec.externalIPs) > 0',
      ),
      // The server has resolved the class of a pod, even one that was created during the run.
      refuse(
        PREEMPTION,
        ['pods'],
        `has(object.spec.priority) && object.spec.priority > ${defaultPriority} && !(has(object.spec.preemptionPolicy) && object.spec.preemptionPolicy == 'Never')`,
      ),
      refusePreemptingClass([...workloads, 'jobs', 'replicationcontrollers'], 'object.spec.template.spec'),
      refusePreemptingClass(['cronjobs'], 'object.spec.jobTemplate.spec.template.spec'),
      // A cluster may have added rights on Namespaces to the role `admin`, which the test can bind.
      refuse('a change to the Namespace', ['namespaces'], isByTest),
      refuse(
        `a change to "${ACCOUNT_NAME}", the account that runs the test's commands`,
        ['serviceaccounts', 'roles', 'rolebindings'],
        `${isByTest} && oldObject.metadata.name == '${ACCOUNT_NAME}'`,
      ),
    ],
  }
}
