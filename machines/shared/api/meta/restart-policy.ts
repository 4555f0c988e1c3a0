/** Decides whether a container that has exited is restarted (`ContainerShouldRestart` in pkg/api/v1/pod). */
import type { core } from '#protocol/objects'

/** The container's own policy overrides the pod's. */
export const getRestartPolicy = (container: core.Container, spec: core.PodSpec): string =>
  container.restartPolicy ?? spec.restartPolicy ?? 'Always'

/** Returns the action of the first rule that matches the exit code: `Restart` or `RestartAllContainers`. */
export const findRestartAction = ({ restartPolicyRules }: core.Container, exitCode: number): string | undefined =>
  restartPolicyRules?.find(
    ({ exitCodes }) =>
      exitCodes !== undefined && (exitCodes.values ?? []).includes(exitCode) === (exitCodes.operator === 'In'),
  )?.action

export function shouldRestartAfterExit(container: core.Container, spec: core.PodSpec, exitCode: number): boolean {
  if (findRestartAction(container, exitCode) !== undefined) return true
  const policy = getRestartPolicy(container, spec)
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0)
}

export const couldAllContainersRestart = ({ initContainers = [], containers }: core.PodSpec): boolean =>
  [...initContainers, ...containers].some(({ restartPolicyRules }) =>
    restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
  )
