/**
 * The CEL variables available to admission policies and webhooks
 * (k8s.io/apiserver/pkg/admission/plugin/cel/compile.go).
 */

import type { Features } from '../versions/features.ts'
import type { CelEnvironment, CelTypeDeclaration } from './engine.ts'
import { getKubernetesCelEnvironment } from './kubernetes.ts'
import { CEL_AUTHORIZER_TYPE } from './library/authorizer.ts'
import { CEL_MUTATION_LIBRARY } from './library/mutation.ts'

const KIND = { group: 'string', version: 'string', kind: 'string' }
const RESOURCE = { group: 'string', version: 'string', resource: 'string' }
const LABELS = 'map<string, string>'
const TIME = 'google.protobuf.Timestamp'

/** The type of the `request` variable (`BuildRequestType`). */
const REQUEST: CelTypeDeclaration = {
  kind: KIND,
  resource: RESOURCE,
  subResource: 'string',
  requestKind: KIND,
  requestResource: RESOURCE,
  requestSubResource: 'string',
  name: 'string',
  namespace: 'string',
  operation: 'string',
  userInfo: { username: 'string', uid: 'string', groups: 'list<string>', extra: 'map<string, list<string>>' },
  dryRun: 'bool',
  options: 'dyn',
}
/** The type of the `namespaceObject` variable (`BuildNamespaceType`). */
const NAMESPACE: CelTypeDeclaration = {
  metadata: {
    name: 'string',
    generateName: 'string',
    namespace: 'string',
    labels: LABELS,
    annotations: LABELS,
    UID: 'string',
    creationTimestamp: TIME,
    deletionGracePeriodSeconds: 'int',
    deletionTimestamp: TIME,
    generation: 'int',
    resourceVersion: 'string',
    finalizers: 'list<string>',
  },
  spec: { finalizers: 'list<string>' },
  status: { conditions: 'list', phase: 'string' },
}

export interface AdmissionCelOptions {
  readonly features: Features
  readonly params: boolean
  /** Whether the `authorizer` variable is declared. It is not available in a `messageExpression`. */
  readonly authorizer: boolean
}

const compileEnvironments = new Map<string, CelEnvironment>()
/** Returns the CEL environment that type-checks expressions when a policy or webhook configuration is written. */
export function getAdmissionCelCompileEnvironment({
  features,
  params,
  authorizer,
}: AdmissionCelOptions): CelEnvironment {
  const key = `${features.release} ${params} ${authorizer}`
  const environment =
    compileEnvironments.get(key) ??
    getKubernetesCelEnvironment(features).withVariables({
      object: 'dyn',
      oldObject: 'dyn',
      request: REQUEST,
      namespaceObject: NAMESPACE,
      ...(params ? { params: 'dyn' } : {}),
      ...(authorizer ? { authorizer: CEL_AUTHORIZER_TYPE } : {}),
    })
  compileEnvironments.set(key, environment)
  return environment
}

let runtimeEnvironment: CelEnvironment | undefined
/**
 * Returns the CEL environment that evaluates admission expressions. Variables are `dyn`, because types were checked on
 * write.
 */
export function getAdmissionCelRuntimeEnvironment(): CelEnvironment {
  runtimeEnvironment ??= getKubernetesCelEnvironment().withLibrary(CEL_MUTATION_LIBRARY).withVariables({
    object: 'dyn',
    oldObject: 'dyn',
    request: 'dyn',
    namespaceObject: 'dyn',
    params: 'dyn',
    variables: 'dyn',
    authorizer: CEL_AUTHORIZER_TYPE,
  })
  return runtimeEnvironment
}
