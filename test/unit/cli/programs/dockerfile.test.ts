import { expect, test } from 'vitest'
import { parseDockerfile } from '#cli/programs/dockerfile'
import { leadsToEntry } from '#cli/programs/leads-to-entry'

const readConfig = (text: string) => parseDockerfile(text, 'Dockerfile').config

test.each([
  ['FROM a\nCMD ["x", \\\n "y z"]', { cmd: ['x', 'y z'], entrypoint: [], distribution: undefined }],
  ['FROM node\nENV A=1\ncmd x $A', { cmd: ['/bin/sh', '-c', 'x $A'], distribution: 'debian' }],
  ["FROM a\nCMD ['x']", { cmd: ['/bin/sh', '-c', "['x']"] }],
  ['FROM a\nSHELL ["bash", "-c"]\nENTRYPOINT x', { entrypoint: ['bash', '-c', 'x'] }],
  ['FROM a\nCMD ["x"]\nENTRYPOINT ["y"]', { cmd: ['x'] }],
  ['FROM a AS b\nCMD ["x"]\nFROM b\nENTRYPOINT ["y"]', { cmd: [] }],
  ['FROM a AS B\nWORKDIR /x\nFROM b AS c\nWORKDIR /z\nFROM b\nWORKDIR y', { workingDir: '/x/y' }],
  ['FROM a\nWORKDIR /x\nFROM a', { workingDir: '/' }],
  ['FROM a\nRUN <<EOF\nCMD x\nEOF', { cmd: [] }],
  ['ARG V=24-alpine\nFROM --platform=$P node:$V', { distribution: 'alpine' }],
  ['FROM gcr.io/distroless/nodejs24', { entrypoint: ['node'] }],
])('%j', (text, expected) => {
  expect(readConfig(text)).toMatchObject(expected)
})

test.each([
  ['ENV A=$GLOBAL', { A: '' }],
  ['ARG GLOBAL B=2\nENV A=$GLOBAL$B', { A: 'g2' }],
  ['ENV A=1\nARG A=3\nENV A=2 B=$A', { A: '2', B: '1' }],
  ['ENV A one "two" x=y', { A: 'one two x=y' }],
  [`ARG V=v\nENV A="'$V' =" \\\n# comment\n B='$V' C=\\$V\\ x`, { A: "'v' =", B: '$V', C: '$V x' }],
  [`ARG E= V=v\nENV A=\${E:-\${V}} B=\${E-x} C=\${V:+y} D=\${U:+y}`, { A: 'v', B: '', C: 'y', D: '' }],
  ['ENV PATH=/x:$PATH', { PATH: expect.stringMatching(/^\/x:.*:\/bin$/) }],
])('the environment of %j', (text, expected) => {
  expect(readConfig(`ARG GLOBAL=g\nFROM a\n${text}`).env).toEqual(expected)
})

test.each([
  ['CMD x', 'Dockerfile has no FROM'],
  ['FROM a\nSTOPSIGNAL SIGWINCH', 'Dockerfile:2: the signal SIGWINCH is not simulated'],
  [`FROM a\nENV A=\${B#x}`, 'Dockerfile:2: the substitution'],
])('%j is refused', (text, message) => {
  expect(() => readConfig(text)).toThrow(message)
})

test.each([
  ['', false],
  ['CMD ["dist/main.js"]', true],
  ['CMD ["node", "main.js"]', true],
  ['CMD ["node", "worker.js", "src/main.ts"]', false],
  ['CMD ["node", "dist/missing.js"]', false],
  ['ENV FILE=dist/main\nCMD migrate && exec node $FILE', true],
  ['CMD ["dumb-init", "yarn", "prod"]', true],
  ['CMD npm run start:dev', true],
  ['CMD npm start', false],
  ['CMD npm run loop', false],
  ['ENTRYPOINT ["sh", "./run.sh"]', true],
  ['ENTRYPOINT ["./other.sh"]', false],
  ['CMD npx -y tsx watch src/main.ts', true],
  ['CMD ts-node -P tsconfig.json src/main', true],
  ['CMD npx fastify start dist/main.js', true],
  ['CMD npx fastify start worker.js', false],
])('%j leads to src/main.ts: %s', (text, expected) => {
  const scripts = { start: 'nest start', 'start:dev': 'tsx src/main.ts', prod: 'node dist/main', loop: 'npm run loop' }
  const image = {
    entry: 'src/main.ts',
    modules: ['src/main.ts', 'worker.js'],
    buildFolders: ['dist'],
    dependencyCommands: { fastify: 'node_modules/fastify-cli/cli.js' },
    manifest: { scripts },
    shellScripts: { 'run.sh': '#!/bin/sh\nexec npm run prod', 'other.sh': '# node dist/main\nnode worker.js' },
    config: readConfig(`FROM node\n${text}`),
  }
  expect(leadsToEntry(image)).toBe(expected)
})
