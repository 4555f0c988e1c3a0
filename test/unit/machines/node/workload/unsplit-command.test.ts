import { expect, test } from 'vitest'
import { isUnsplitCommand } from '#node/workload/program'

test.each(['make all', 'make\n', 'cat /ready', 'sh ./run.sh', 'app --config=/etc/app', 'curl http://web'])(
  '%j names no executable',
  (name) => expect(isUnsplitCommand(name)).toBe(true),
)

test.each(['', 'make', '/opt/my app/run', './my app', 'my app/run', 'app - copy/run', '/bin/app -v'])(
  '%j may name an executable',
  (name) => expect(isUnsplitCommand(name)).toBe(false),
)
