/** The part of the registry in `features.ts` that concerns the user's Node.js programs. */

import type { SimulationGap } from '#actor-model/contract'

export const PROGRAM_GAPS = {
  'program-entry': {
    category: 'assumed',
    assumed:
      'The container starts a file, command or npm script that the simulator did not find in your Node.js package, such as a build output. The simulator assumed that it means the file that you passed to `loadProgram`, and ran that file.',
    override:
      'Build the missing file first if it is a different program, or give it its own entry in the `images` option, with a `command` pattern.',
  },
  'skipped-command': {
    category: 'assumed',
    assumed:
      'The container runs a command before your Node.js program, such as a migration, which the simulator cannot run. The simulator skipped the command and assumed that the program does not need it. If the test fails, it is reported as inconclusive.',
    override: "Add the command or its file to your program's package, or give the container a `command` without it.",
  },
  'stand-in-limit': {
    category: 'assumed',
    assumed:
      'A fake server, such as a fake database, reached a limit that the real server does not have. The simulator assumed that this does not affect its clients. If the test fails, it is reported as inconclusive.',
    override: 'Change the test so that it stays within that limit, or test with the real server.',
  },
  'program-shell': {
    category: 'assumed',
    assumed:
      "Your Node.js program is started through a shell, as with `npm start` or `sh -c`, and the simulator assumed which shell the image has. That decides whether SIGTERM reaches the program: it does with Alpine's ash, but not with Debian's dash.",
    override: 'Start the program with `node` directly, or write `exec node …` in the npm script or shell script.',
  },
  dockerfile: {
    category: 'assumed',
    assumed:
      'The simulator assumed that this Dockerfile builds the image of your Node.js program, with the default value of each ARG. It took ENTRYPOINT, CMD, ENV, WORKDIR and STOPSIGNAL from the file.',
    override: 'Name another file with `loadProgram(file, { dockerfile: PATH })`, or use none with `dockerfile: false`.',
  },
  'unused-dockerfile': {
    category: 'assumed',
    assumed:
      'The simulator did not use the Dockerfile beside your `package.json`, and assumed that the image runs the loaded file with `node`. The real image may have another command or other variables.',
    override:
      'Name the Dockerfile with `loadProgram(file, { dockerfile: PATH })`, or confirm that you want none with `dockerfile: false`.',
  },
  'unsupported-call': {
    category: 'unmodelled',
    assumed:
      'A Node.js program did something that the simulator does not simulate. From then on it may not behave as it really would, so the test is inconclusive.',
    override:
      'Keep the test from reaching that code, or replace the library that contains it with `loadProgram(file, { alias })`. If the program needs content from a server that is not simulated, run a fake of that server as a Node.js program.',
  },
  'program-runtime': {
    category: 'assumed',
    assumed:
      'A Node.js program used something that the simulator only approximates, and the simulator assumed that the difference does not matter. Here, resource usage is constant, the other end of a socket reads at once, and a power failure loses no writes. Native addons, generated keys and signatures do not follow the seed.',
    override: 'Test the program on a real cluster if it depends on one of these.',
  },
  'binary-response': {
    category: 'assumed',
    assumed:
      'A response has a body that is not UTF-8, such as a compressed one. Only a Node.js program in a pod can receive such a body, so the simulator assumed that this client does not need it.',
    override: 'Send the request without `Accept-Encoding`, or read the body in a Node.js program.',
  },
  'ingress-keep-alive': {
    category: 'assumed',
    assumed:
      'The simulator assumed that the ingress controller opens a new connection for each request. A real controller reuses connections, and can answer 502 if your Node.js program closes one at that moment.',
    override:
      "Set the server's `keepAliveTimeout` above the controller's, which is 60 s in ingress-nginx, and test a shutdown on a real cluster.",
  },
  'program-cpu': {
    category: 'unmodelled',
    assumed:
      'Of the data that a Node.js program receives, the simulator charges `cpuPerRequest` only for HTTP/1 requests. Traffic in gRPC, HTTP/2 or another protocol never overloads the program, so the test is inconclusive.',
    override: 'Send the load as HTTP/1 requests.',
  },
  'program-file': {
    category: 'unmodelled',
    assumed:
      'Your Node.js program looked for a file outside its package. The simulator does not have the other files of the image, so the program did not find it, although the real image may contain it.',
    override: 'Mount the file from a ConfigMap if the real image has it.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
