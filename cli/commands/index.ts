import type { CommandUnknownOpts } from '@commander-js/extra-typings'

/** The loader of each command, in the order of the help text. */
export const COMMANDS: Readonly<Record<string, () => Promise<CommandUnknownOpts>>> = {
  demo: async () => (await import('./demo.ts')).demoCommand(),
  init: async () => (await import('./init.ts')).initCommand(),
  inspect: async () => (await import('./inspect.ts')).inspectCommand(),
  run: async () => (await import('./run.ts')).runCommand(),
  schedule: async () => (await import('./schedule.ts')).scheduleCommand(),
  draw: async () => (await import('./draw.ts')).drawCommand(),
  check: async () => (await import('./check.ts')).checkCommand(),
  conform: async () => (await import('./conform.ts')).conformCommand(),
  worker: async () => (await import('./worker.ts')).workerCommand(),
  replay: async () => (await import('./replay.ts')).replayCommand(),
  why: async () => (await import('./why.ts')).whyCommand(),
  rules: async () => (await import('./rules.ts')).rulesCommand(),
  machines: async () => (await import('./machines.ts')).machinesCommand(),
  paths: async () => (await import('./paths.ts')).pathsCommand(),
  serve: async () => (await import('./serve.ts')).serveCommand(),
  envtest: async () => (await import('./envtest.ts')).envtestCommand(),
  logs: async () => (await import('./logs.ts')).logsCommand(),
  time: async () => (await import('./time.ts')).timeCommand(),
  fault: async () => (await import('./fault.ts')).faultCommand(),
  snapshot: async () => (await import('./snapshot.ts')).snapshotCommand(),
}
