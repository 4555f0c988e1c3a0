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
  ['a command line', 'command: [java, -Xmx1g, -jar, app.jar]', ['the heap size']],
  ['a flag that overrides the variable', `${env({ JAVA_OPTS: '-Xmx1g' })}, args: [-Xmx256m]`, []],
  ['Node.js', 'command: [node, --max-old-space-size=4096, app.js]', ['--max-old-space-size=4096']],
  ['Node.js within the limit', env({ NODE_OPTIONS: '--max_old_space_size=400' }), []],
  ['a variable for another program', env({ AGENT_JAVA_OPTS: '-Xmx4g' }), []],
])('the heap is compared with a limit of 512Mi: %s', (_, fields, flags) => {
  expect(listFlags(fields)).toEqual(flags)
})

test('without a limit, no heap is too large', () => {
  expect(listFlags(env({ JAVA_OPTS: '-Xmx4g' }), '')).toEqual([])
})
