/** What a comparison in a temporary folder cannot show: mounts, images and assumptions. */
import { expect, test } from 'vitest'
import { createTextFile, emptyFileSystem } from '#machines/container/files'
import { type MainProcessOptions, runShellUntil, startShell } from '#machines/container/shell/shell'
import { runInSimulatedShell } from '#test/support/busybox'

function run(script: string, image = 'busybox', options: Partial<MainProcessOptions> = {}) {
  const volume = { subPath: '', readOnly: false, files: emptyFileSystem.files.set('/a', createTextFile('a\n')) }
  const mounts = [
    { ...volume, volume: 'data', path: '/data' },
    { ...volume, volume: 'config', path: '/config', readOnly: true, ownerGroup: 0 },
    { ...volume, volume: 'single', path: '/single', subPath: '/a' },
  ]
  const container = { image, hostname: 'web', files: { ...emptyFileSystem, mounts }, hasOtherPrograms: false }
  const [started, first] = startShell({
    ...container,
    argv: ['sh', '-c', script],
    variables: {},
    directory: '/',
    now: 0,
    ...options,
  })
  const [{ exitCode }, rest] = runShellUntil(started, 5_000)
  const features = [...first.assumptions, ...rest.assumptions].map(({ feature }) => feature)
  return { exitCode, log: first.output.map(({ text }) => text).join(''), features }
}

test.each([
  ['rm -rf /data', 'Device or resource busy'],
  ['mv /data/a /single', 'Device or resource busy'],
  ['sed -i 1d /single', 'Device or resource busy'],
  ['sed -i 1d /config/a', 'Read-only file system'],
  ['rm -f /config/a', 'Read-only file system'],
  ['touch /config/a', 'Read-only file system'],
  ['cp /data/a /config', 'Read-only file system'],
  ['echo | tee /config/b', 'Read-only file system'],
])('`%s` fails with "%s"', (script, error) => {
  expect(run(script)).toEqual({ exitCode: 1, log: expect.stringContaining(error), features: [] })
})

test.each([
  ['ls -l /data', 'busybox', ['process-environment']],
  ['ls -l /data > /dev/null', 'busybox', []],
  ['sleep 9 & sleep 1; ps', 'busybox', ['process-environment', 'process-environment']],
  ['ls /etc', 'busybox', ['image-file']],
  ['stat /data/a', 'busybox', ['process-environment']],
  ['stat -c %a /config/a', 'busybox', ['process-environment']],
  ['stat -Lc %a /config/a', 'busybox', []],
  ['TZ=Asia/Tokyo date', 'busybox', ['process-environment']],
  ['TZ=Asia/Tokyo date -u', 'busybox', []],
  ['date +%N', 'busybox', ['tool-variant']],
  ['date +%N', 'debian', []],
  ['tail -1 /data/a; tail -n1 /data/a /data/a; grep -A1 a /data/a', 'debian', []],
  ['timeout 1 sleep 2', 'debian', ['tool-variant']],
  ['echo | nc -l -p 80', 'busybox', ['tool-variant']],
  ['cp -r /config/* /data', 'busybox', ['tool-variant']],
  ['cp -rL /config/* /data; cp -r /config /data', 'busybox', []],
  ['timeout 2 sleep 1', 'debian', []],
  ['echo > /dev/tcp/db/5432', 'example.com/app', ['network-client']],
  ['bash -c "echo > /dev/udp/db/53"', 'debian', ['network-client']],
  ['bash -c "echo > /dev/tcp/db/postgresql"', 'debian', ['network-client']],
])('`%s` in %s assumes %j', (script, image, features) => {
  expect(run(script, image).features).toEqual(features)
})

test.each([
  'echo -e a',
  "echo 'a\\nb'",
  "printf '\\x41'",
  'printf -a',
  '[ a == a ]',
  '[ ! a -o b ]',
  'trap : SIGTERM',
  'sleep 1 & kill -SIGTERM $!',
  'read -n1 a < /data/a',
  'ls /data/none 2> /dev/null',
  'echo > /config/a',
  'wc /data/a',
  'tail -1 /data/a /data/a',
  'tail -1 -q /data/a',
  'grep -A0 a /data/a',
  'cat -n /data/a /data/a',
  "echo | tr a '[x*]'",
  'echo | tr a',
  'echo 1e2 | sort -n',
  "printf '1 b\\n1 a' | sort -nu",
  'grep -r a',
  "printf 'a\\0' | grep a",
  "printf 'a\\r' | awk '{print $1}'",
  "sed 's/a/\\1/' /data/a",
  'printf a | sed p',
  'cp -rv /config /data',
  'busybox true',
])('`%s` is reported only in an image that may lack BusyBox', (script) => {
  expect(run(script, 'nginx').features).toEqual(['tool-variant'])
  expect(run(script, 'nginx:alpine').features).toEqual([])
})

test.each([
  ['/bin/bash -c :', 'alpine:3', 127],
  ['/bin/bash -c :', 'debian', 0],
  ['apk add bash; bash -c :', 'alpine', 0],
  ['wget web', 'ubuntu', 127],
])('`%s` in %s exits with %d', (script, image, exitCode) => {
  expect(run(script, image).exitCode).toBe(exitCode)
})

test('a URL is refused without its password', () => {
  expect(run('wget ftp://me:walrus@web').log).toBe("sh: not simulated: wget with the URL 'web'\n")
})

// The real programs of BusyBox and GNU have these peaks of resident memory, to within 2 MiB.
test.each([
  ['if=/dev/zero bs=47M count=9', 0],
  ['if=/dev/zero bs=48M count=1', 137],
  ['if=/dev/urandom bs=1G', 137],
  ['if=/dev/zero bs=1G count=0', 0],
  ['if=/data/a bs=1G', 0],
  ['if=/tmp/large bs=1G', 137],
  ['if=/dev/zero ibs=60M count=1', 137],
  ['if=/dev/zero obs=60M count=1', 0],
  ['if=/dev/zero ibs=20M obs=30M count=1', 0],
  ['if=/dev/zero ibs=20M obs=30M count=2', 137],
])('under a limit of 48Mi, `dd %s` exits with %d', (operands, exitCode) => {
  const script = `dd if=/dev/zero of=/tmp/large bs=1M count=60; dd of=/dev/null ${operands}`
  expect(run(script, 'busybox', { settings: { memoryLimitBytes: 48 * 2 ** 20 } })).toMatchObject({
    exitCode,
    features: [],
  })
})

test.each([
  ['echo >&3', []],
  ['echo PING >&3', ['the data that is written to /dev/tcp']],
  ['read line <&3', ['the data that is read from /dev/tcp']],
  ['cat <&3 | grep -q OK', ['the data that is read from /dev/tcp']],
])('on a connection of Bash, `%s` assumes %j', (command, details) => {
  const respond = () => ({ ip: '10.0.0.1', records: [], hops: [], durationMs: 0 })
  const environment = { directory: '/tmp', variables: {} }
  const { gaps } = runInSimulatedShell(`exec 3<> /dev/tcp/db/1; ${command}`, environment, { shell: 'bash', respond })
  expect(gaps).toEqual(details.map((detail) => ({ feature: 'network-client', detail })))
})

test.each([
  ['debian', 'echo deb > /etc/apt/sources.list.d/x.list'],
  ['ubuntu', 'echo a | tee /etc/apt/apt.conf.d/proxy; mkdir /usr/share/keyrings/x; touch /run/lock/x'],
  ['debian', 'cp /etc/apt/sources.list /data'],
  ['alpine', 'echo a >> /etc/apk/repositories; mkdir /opt/a; cp /data/a /usr/local/bin/a'],
  ['busybox', 'echo a > /var/www/index.html'],
])('%s is assumed to have what `%s` needs', (image, script) => {
  const { exitCode, features } = run(`set -e; ${script}`, image)
  expect({ exitCode, features: [...new Set(features)] }).toEqual({ exitCode: 0, features: ['image-file'] })
})

test.each([
  ['debian', 'echo a > /unmounted/a', 2],
  ['alpine', 'echo a > /var/log/app/a', 1],
  ['alpine', 'test -f /run/ready', 1],
  ['alpine', '/usr/bin/python3', 127],
  ['alpine', 'sh /etc/scripts/start.sh', 2],
  ['busybox', 'echo a > /etc/apt/a', 1],
  ['busybox', 'mkdir /mnt/a', 1],
])('%s lacks what `%s` needs', (image, script, exitCode) => {
  expect(run(script, image).exitCode).toBe(exitCode)
})

test.each([
  [65_534, 'busybox', 'cd /home; mkdir a', 0],
  [65_534, 'alpine', 'cd /home; mkdir a', 1],
  [1_234, 'busybox', 'cd /home; mkdir a', 1],
  [1_234, 'busybox', 'touch /data/b /dev/a /var/tmp/a /message', 0],
  [1_234, 'alpine', 'mkdir -p /usr/local/bin && rm -f /etc/app.conf', 0],
  [1_234, 'alpine', 'mkdir -p /var/cache/app', 1],
  [0, 'alpine', 'mkdir /a', 0],
])('the user %d in %s ends `%s` with %d', (user, image, script, exitCode) => {
  expect(run(script, image, { settings: { user, terminationMessagePath: '/message' } }).exitCode).toBe(exitCode)
})

test.each([
  ['/var/run/app', '/run/app/a', 0],
  ['/run/app', '/var/run/app/a', 0],
  ['/run/app', '/var/run/a', 1],
])('a user other than root in alpine, with a volume at %s, ends `touch %s` with %d', (path, file, exitCode) => {
  const mount = { volume: 'run', path, subPath: '', readOnly: false, files: emptyFileSystem.files }
  const files = { ...emptyFileSystem, mounts: [mount] }
  expect(run(`touch ${file}`, 'alpine', { files, settings: { user: 1_234 } }).exitCode).toBe(exitCode)
})
