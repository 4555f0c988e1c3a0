import { expect, test } from 'vitest'
import { namesNoExecutable } from '#machines/container/program'

test.each([
  'make all',
  'make\n',
  'cat /ready',
  'sh ./run.sh',
  'app --config=/etc/app',
  'curl http://web',
  'node dist/main.js',
  'python /app/x.py',
  '/usr/bin/python3.12 x.py',
  '/bin/sh run.sh',
  '/bin/sh -c foo',
  '/bin/app -v',
  '-c',
  '--',
  '--config=/etc/app',
])('%j names no executable', (name) => expect(namesNoExecutable(name)).toBe(true))

test.each([
  '',
  'make',
  'redis-server',
  './-v',
  '/opt/my app/run',
  './my app',
  'my app/run',
  'app - copy/run',
  '/opt/node app/run',
  'shop app/run',
  '/bin/sh',
])('%j may name an executable', (name) => expect(namesNoExecutable(name)).toBe(false))
