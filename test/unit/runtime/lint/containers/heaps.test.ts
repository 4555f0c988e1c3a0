import { expect, test } from 'vitest'
import { deployment, lint } from '../lint.ts'

const env = (variables: Record<string, string>) =>
  `env: ${JSON.stringify(Object.entries(variables).map(([name, value]) => ({ name, value })))}`

const listFlags = (fields: string, limits = 'memory: 512Mi') =>
  lint('oversized-heap', deployment('web', `image: shop/web:1, resources: { limits: { ${limits} } }, ${fields}`)).map(
    ({ message }) => message.split(' in the ')[0],
  )

test.each<[string, string, string[]]>([
  ['a maximum above the limit', env({ JAVA_TOOL_OPTIONS: '-Xms64m -Xmx1G' }), ['-Xmx1G']],
  ['a maximum at the limit', env({ JAVA_OPTS: '-Xmx512m' }), []],
  ['a size in bytes', env({ JAVA_OPTS: '-Xmx536870912' }), []],
  ['only an initial size', env({ JAVA_OPTS: '-Xms513m' }), ['-Xms513m']],
  ['a command line', 'command: [java, -Xmx1g, -jar, app.jar]', ['-Xmx1g']],
  ['the first of two JVMs', "command: [sh, -c, 'java -Xmx2g -jar a.jar && exec java -Xmx256m -jar b.jar']", ['-Xmx2g']],
  ['a JVM in a comment', 'command: [sh, -c, "# java -Xmx2g A\\njava -Xmx256m A"]', []],
  ['a JVM in a branch', "command: [sh, -c, 'if big; then java -Xmx2g A; else java -Xmx256m A; fi']", []],
  ['two JVMs that fit', "command: [sh, -c, 'java -Xmx2g -Xmx64m A; java -Xmx256m B']", []],
  ['a secret in the command', `${env({ API_TOKEN: '-Xmx1g' })}, command: [java, $(API_TOKEN)]`, ['the heap size']],
  ['a flag that overrides the variable', `${env({ JAVA_OPTS: '-Xmx1g' })}, args: [-Xmx256m]`, []],
  ['Node.js', 'command: [node, --max-old-space-size=4096, app.js]', ['--max-old-space-size=4096']],
  ['Node.js within the limit', env({ NODE_OPTIONS: '--max_old_space_size=400' }), []],
  ['the last maximum is too large', env({ JAVA_OPTS: '-Xmx256m -Xmx1g' }), ['-Xmx1g']],
  ['the last maximum fits', env({ JAVA_OPTS: '-Xmx1g -XX:MaxHeapSize=256m' }), []],
  [
    'JDK_JAVA_OPTIONS follows JAVA_TOOL_OPTIONS',
    env({ JDK_JAVA_OPTIONS: '-Xmx1g', JAVA_TOOL_OPTIONS: '-Xmx256m' }),
    ['-Xmx1g'],
  ],
  ['the command line follows both', `${env({ JDK_JAVA_OPTIONS: '-Xmx256m' })}, command: [java, -Xmx1g]`, ['-Xmx1g']],
  [
    '_JAVA_OPTIONS follows the command line',
    `${env({ _JAVA_OPTIONS: '-Xmx1g' })}, command: [java, -Xmx256m]`,
    ['-Xmx1g'],
  ],
  ['an argument of the program', 'command: [java, -Xmx256m, -jar, app.jar, -Xmx1g]', []],
  [
    'a variable at the end of a script',
    `${env({ JAVA_OPTS: '-Xmx1g' })}, command: [sh, -c, 'java -Xmx256m $JAVA_OPTS -jar a.jar']`,
    ['-Xmx1g'],
  ],
  [
    'a variable that a script overrides',
    `${env({ JAVA_OPTS: '-Xmx1g' })}, command: [sh, -c, 'java $JAVA_OPTS -Xmx256m -jar a.jar']`,
    [],
  ],
  ['a variable that no script reads', `${env({ JAVA_OPTS: '-Xmx1g' })}, command: [java, -jar, a.jar]`, []],
  ['two variables in an unknown order', env({ JAVA_OPTS: '-Xmx256m', CATALINA_OPTS: '-Xmx1g' }), []],
  ['the last flag of Node.js', 'command: [node, --max-old-space-size=4096, --max-old-space-size=400]', []],
  ['a variable for another program', env({ AGENT_JAVA_OPTS: '-Xmx4g' }), []],
])('the heap is compared with a limit of 512Mi: %s', (_, fields, flags) => {
  expect(listFlags(fields)).toEqual(flags)
})

test('without a limit, no heap is too large', () => {
  expect(listFlags(env({ JAVA_OPTS: '-Xmx4g' }), '')).toEqual([])
})
