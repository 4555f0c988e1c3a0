/** The part of the registry in `features.ts` that concerns the user's Node.js programs. */

import type { SimulationGap } from '#runtime/actor/contract'

export const PROGRAM_GAPS = {
  'program-entry': {
    category: 'assumed',
    assumed:
      "A file that the package lacks, or a start script that is missing or unknown, stands for the program's own file.",
    override:
      'If it is another program, build it first, or give it its own entry in `images`, with a `command` pattern.',
  },
  'skipped-command': {
    category: 'assumed',
    assumed: 'A Node.js program does not need a command of its start that was skipped. A failure is inconclusive.',
    override: "Add the command or file to the program's package, or give the container a `command` without it.",
  },
  'stand-in-limit': {
    category: 'assumed',
    assumed:
      'The clients of a stand-in tolerate a limit that the real server does not have. A failure is inconclusive.',
    override: 'Keep the test from reaching that limit, or test with the real server.',
  },
  'program-shell': {
    category: 'assumed',
    assumed:
      "Whether SIGTERM reaches a program under `npm start` or `sh -c` depends on the image's shell: Debian's dash keeps it from the program, and Alpine's ash does not.",
    override: 'Start the program with `node` itself, or with `exec node …` in a script of npm or the shell.',
  },
  dockerfile: {
    category: 'assumed',
    assumed:
      "The program's Dockerfile is used for ENTRYPOINT, CMD, ENV, WORKDIR and STOPSIGNAL, with the defaults of its ARGs.",
    override: 'Name another file, or `false`, in `loadProgram(file, { dockerfile })`.',
  },
  'unused-dockerfile': {
    category: 'assumed',
    assumed: 'The Dockerfile beside `package.json` is not used, so the image starts the loaded entry with `node`.',
    override: 'Name the file, or `false`, in `loadProgram(file, { dockerfile })`.',
  },
  'unsupported-call': {
    category: 'unmodelled',
    assumed: 'A Node.js program did something that is not simulated, so a test of it is inconclusive.',
    override:
      'If your own code does this, keep the test from reaching it. If a library does, replace that with `loadProgram(file, { alias })`. If a server has no content to give, run a stand-in program as that server.',
  },
  'program-runtime': {
    category: 'assumed',
    assumed:
      'A Node.js program has fixed resource usage, has peers that read at once, and loses no write to a power failure. Its native addons, and its keys and signatures, which do not follow the seed, do not change the run.',
    override: 'If its behaviour depends on that, test it on a real cluster.',
  },
  'binary-response': {
    category: 'assumed',
    assumed: 'Nothing depends on a response body that is not UTF-8, which only another program can receive.',
    override: 'Send the request without `Accept-Encoding`, or read the body in a program.',
  },
  'ingress-keep-alive': {
    category: 'assumed',
    assumed:
      'The ingress controller opens a connection for every request. A real one reuses connections, and can answer 502 if the program closes one just then.',
    override:
      "Keep the server's `keepAliveTimeout` longer than the controller's, which is 60 s in ingress-nginx, and test a shutdown on a real cluster.",
  },
  'program-cpu': {
    category: 'unmodelled',
    assumed: 'Only HTTP/1 requests cost `cpuPerRequest`, so gRPC, HTTP/2 and other protocols overload no program.',
    override: 'Send the load as HTTP/1 requests.',
  },
  'program-file': {
    category: 'unmodelled',
    assumed: 'Your own program finds no files of its image outside its package.',
    override: 'If the image has the file, mount it from a ConfigMap.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
