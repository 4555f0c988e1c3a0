/** The settings that move the port of a stock server. The simulated and the real servers both get them. */
export const SERVER_PORT_CASES: readonly [
  image: 'postgres' | 'redis',
  args: string[],
  variables: Record<string, string>,
  port: number,
][] = [
  ['postgres', ['-F'], {}, 5_432],
  ['postgres', ['-F'], { PGPORT: '5433' }, 5_433],
  ['postgres', ['-c', 'port=5433'], { PGPORT: '9000' }, 5_433],
  ['postgres', ['--port=9000', '-p5433'], {}, 5_433],
  ['redis', ['--save', ''], {}, 6_379],
  ['redis', ['--port', '9000', '--port 6380'], {}, 6_380],
]
