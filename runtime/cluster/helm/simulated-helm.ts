/** Carries out Helm's commands on a simulated cluster. The user's Helm only plans them. */

import { install, rollback, upgrade } from './deploy.ts'
import { getHelmProgram } from './program.ts'
import type { HelmTransport } from './session.ts'
import { test } from './test.ts'
import { uninstall } from './uninstall.ts'

const VERBS = { install, upgrade, rollback, uninstall, test }

export const simulatedHelm: HelmTransport = {
  read: (cluster, args) => getHelmProgram().read(cluster, args),
  run(session) {
    const stdout = VERBS[session.command.verb](session, session.storage.list())
    session.requireControllers()
    session.countWait()
    return session.toResult(stdout)
  },
  recordFailure: (session, message) => session.client.recordFailure(message),
}
