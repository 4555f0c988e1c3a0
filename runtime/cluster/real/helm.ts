/** Leaves a command to the real Helm, on a real cluster. See docs/reference/helm.md#on-a-real-cluster. */
import { CRD_RESOURCE } from '#api/crd/crd'
import type { KubectlResult } from '../commands/kubectl-result.ts'
import { isInstallation } from '../helm/deploy.ts'
import { listTests } from '../helm/format-status.ts'
import { planRelease, readCrds } from '../helm/plan.ts'
import type { HelmSession, HelmTarget, HelmTransport } from '../helm/session.ts'
import type { Revision } from '../helm/storage.ts'
import { NO_TESTS_WARNING } from '../helm/test.ts'
import { findLive } from '../install/target.ts'
import { RealClusterError } from '../real-connection/connection.ts'
import type { RealSession } from '../real-connection/session.ts'

/** Helm limits each of its hooks and waits, so only a Helm that hangs outlasts its own timeout by this much. */
const HELM_GRACE_MS = 3_600_000

export class RealHelm implements HelmTransport {
  private readonly realSession: RealSession

  constructor(realSession: RealSession) {
    this.realSession = realSession
  }

  /** Helm reads from the API server, so unlike in a simulation its output is never reused. */
  read(_cluster: HelmTarget, args: readonly string[]): KubectlResult {
    return this.execute(args)
  }

  run(session: HelmSession): KubectlResult {
    const { realSession } = this
    const { command } = session
    const { verb, namespace } = command
    if (namespace !== realSession.namespace)
      realSession.refuse(
        `helm ${verb} in the namespace "${namespace}"`,
        `make the test name "${realSession.namespace}" or no namespace`,
      )
    // As in a simulation, the first request marks the start of the action.
    const last = session.storage.list().at(-1)
    if (isInstallation(command, last)) {
      requireInstalledCrds(session, realSession)
      checkPlan(session, 'install')
    } else if (verb === 'upgrade') checkPlan(session, 'upgrade')
    const result = this.execute(listArguments(session), command.timeoutMs)
    if (result.exitCode === 0) countChecks(session, last)
    return { ...result, warnings: [...result.warnings, ...session.warnings] }
  }

  /** A real cluster has no recording. */
  recordFailure(): void {}

  /** Runs the real Helm, and advances the clock until it exits. `timeoutMs` is the value of its `--timeout`, if any. */
  private execute(args: readonly string[], timeoutMs = 0): KubectlResult {
    const { realSession } = this
    const result = realSession.runHelm(args, timeoutMs + HELM_GRACE_MS)
    return result ?? realSession.fail(new RealClusterError(`helm ${args[0]} has not ended; run the test again`))
  }
}

/** @param last The latest revision before the command. */
function countChecks(session: HelmSession, last: Revision | undefined): void {
  const { verb, wait } = session.command
  if (verb === 'test') {
    if (last !== undefined && listTests(last.read()).length > 0) session.cluster.clock.checkedWaits++
    else session.warnings.add(NO_TESTS_WARNING)
  }
  if (wait === undefined) return
  const awaited = verb === 'uninstall' ? last : session.storage.list().at(-1)
  session.hasObjects = session.parse(awaited?.read().manifest ?? '').length > 0
  session.countWait()
}

/** The test cannot create a CRD, and the server says so even if the CRD exists. Helm therefore skips them. */
function requireInstalledCrds(session: HelmSession, realSession: RealSession): void {
  for (const manifest of readCrds(session)) {
    const { kind, metadata } = manifest.object
    const subject = `the ${kind} "${metadata.name}" of the chart's crds folder`
    if (manifest.resource !== CRD_RESOURCE) realSession.refuse(subject)
    if (!findLive(session.cluster, manifest)) realSession.refuse(subject, 'apply it to the cluster yourself first')
  }
}

/** The connection refuses a plan that would leave the namespace. Parsing it tells the session its Secrets. */
function checkPlan(session: HelmSession, verb: 'install' | 'upgrade'): void {
  const { manifest = '', hooks = [] } = planRelease(session, verb)
  for (const text of [manifest, ...hooks.map((hook) => hook.manifest)]) session.parse(text)
}

/** `--create-namespace` is left out, because the namespace exists, and the test has no right to create one. */
function listArguments({ command, major }: HelmSession): string[] {
  const { verb, release, operand, wait, timeoutMs } = command
  const switches = {
    '--install': command.install,
    '--wait-for-jobs': command.waitForJobs,
    '--atomic': command.rollbackOnFailure && major === 3,
    '--rollback-on-failure': command.rollbackOnFailure && major === 4,
    '--no-hooks': command.noHooks,
    '--keep-history': command.keepHistory,
    '--force-conflicts': command.forceConflicts,
    '--cleanup-on-fail': command.cleanupOnFail,
    '--logs': command.logs,
    '--skip-crds': verb === 'install' || verb === 'upgrade',
  }
  const args = [verb, release]
  if (operand !== '') args.push(operand)
  args.push(...command.renderingFlags, ...command.reuseFlags)
  for (const [flag, isSet] of Object.entries(switches)) if (isSet) args.push(flag)
  if (wait !== undefined) args.push(major === 3 ? '--wait' : `--wait=${wait}`)
  if (timeoutMs !== undefined) args.push(`--timeout=${timeoutMs}ms`)
  if (command.historyMax !== undefined) args.push(`--history-max=${command.historyMax}`)
  if (command.description !== '') args.push(`--description=${command.description}`)
  return args
}
