const SILENT = { exitCode: 0, stdout: '', stderr: '' }
const toNotice = (text: string) => ({ ...SILENT, stderr: `${text}\n` })
const toFailure = (text: string) => ({ ...toNotice(text), exitCode: 1 })
const NONE_IN_NAMESPACE = toNotice('No resources found in default namespace.')
const NO_DEPLOYMENT = toFailure('Error from server (NotFound): deployments.apps "none" not found')

/**
 * What each verb prints when it finds nothing to act on, given an empty standard input and a metrics server. Both the
 * simulated kubectl and the real one are tested against this table.
 */
export const EMPTY_RESULTS = Object.entries({
  'annotate pods a=b -l none': SILENT,
  'apply -f -': toFailure('error: no objects passed to apply'),
  'autoscale deploy none --max=2': NO_DEPLOYMENT,
  'cordon -l none': SILENT,
  'create -f -': toFailure('error: no objects passed to create'),
  'delete pods -l none': { ...SILENT, stdout: 'No resources found\n' },
  'describe pods -l none': NONE_IN_NAMESPACE,
  'drain -l none': SILENT,
  'events --for pod/none': toNotice('No events found in default namespace.'),
  'events --for pod/none -A': toNotice('No events found.'),
  'exec none -- true': toFailure('Error from server (NotFound): pods "none" not found'),
  'expose deploy none': NO_DEPLOYMENT,
  'get nodes -l none': toNotice('No resources found'),
  'get pods -l none': NONE_IN_NAMESPACE,
  'get pods -l none -A': toNotice('No resources found'),
  'label pods a=b -l none': SILENT,
  'logs -l none': NONE_IN_NAMESPACE,
  'patch -f - -p {}': toFailure('error: no objects passed to patch'),
  'replace -f -': SILENT,
  'replace -f - --force': { ...toFailure('error: no objects passed to replace'), stdout: 'No resources found\n' },
  'rollout history deploy -l none': SILENT,
  'rollout pause deploy -l none': NONE_IN_NAMESPACE,
  'rollout restart deploy -l none': NONE_IN_NAMESPACE,
  'rollout restart deploy none': NO_DEPLOYMENT,
  'rollout resume deploy -l none': NONE_IN_NAMESPACE,
  'rollout status deploy -l none': NONE_IN_NAMESPACE,
  'rollout undo deploy -l none': SILENT,
  'scale deploy --replicas=1 -l none': toFailure('error: no objects passed to scale'),
  'set env deploy A=b -l none': SILENT,
  'set image deploy a=b -l none': SILENT,
  'set resources deploy --limits=cpu=1 -l none': SILENT,
  'set selector service none a=b': toFailure('Error from server (NotFound): services "none" not found'),
  'taint nodes a=b:NoSchedule -l none': SILENT,
  'top node -l none': toFailure('error: metrics not available yet'),
  'top pod -l none': NONE_IN_NAMESPACE,
  'uncordon -l none': SILENT,
  'wait pods --for=condition=Ready -l none': toFailure('error: no matching resources found'),
})
