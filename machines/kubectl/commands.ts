/** Returns the ID of the machine that runs a kubectl command. */
import type { KubectlCommand, KubectlProtocol } from '#protocol/kubectl'

export function getKubectlMachineId({ command }: KubectlCommand): KubectlProtocol['machine'] {
  switch (command) {
    case 'apply':
      return 'kubectl-apply'
    case 'create':
      return 'kubectl-create'
    case 'get':
    case 'rollout history':
      return 'kubectl-get'
    case 'delete':
    case 'rollout status':
      return 'kubectl-wait'
    case 'drain':
      return 'kubectl-drain'
    default:
      return 'kubectl-change'
  }
}
