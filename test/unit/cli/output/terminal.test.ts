import { expect, test } from 'vitest'
import { colorize } from '#cli/output/terminal'

test('text is not coloured without a TTY', () => expect(colorize('red', 'plain')).toBe('plain'))
