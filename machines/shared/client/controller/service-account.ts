/** Returns the user for a controller's ServiceAccount in kube-system (`--use-service-account-credentials`). */
import type { UserInfo } from '#protocol/api'

export const toControllerUser = (name: string): UserInfo => ({
  name: `system:serviceaccount:kube-system:${name}`,
  groups: ['system:serviceaccounts', 'system:serviceaccounts:kube-system', 'system:authenticated'],
})
