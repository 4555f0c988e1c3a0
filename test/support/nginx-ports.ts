/** Mounted configurations of the official nginx image, the ports that they open, and the errors that they cause. */
import { createTextFile, emptyFileSystem, type MountedVolume } from '#machines/container/files'

/** A ConfigMap with one key. It is mounted as a folder, or with `subPath` if the path names a file. */
const mount = (path: string, text: string, key = 'site.conf'): MountedVolume => ({
  path: `/etc/nginx/${path}`,
  volume: path,
  subPath: path.endsWith('.conf') ? `/${key}` : '',
  readOnly: true,
  ownerGroup: 0,
  files: emptyFileSystem.files.set(`/${key}`, createTextFile(text)),
})
const SERVER = 'server { listen 8080; }'
const site = (text: string) => [mount('conf.d', text)]
const { ownerGroup: _owner, ...WRITABLE } = mount('conf.d', SERVER)

/** The ports are undefined where the simulator must leave them open. The image's own site listens on port 80. */
export const NGINX_PORT_CASES: readonly [name: string, mounts: MountedVolume[], ports: number[] | undefined][] = [
  ['a folder of sites', site(SERVER), [8080]],
  ['a replaced default site', [mount('conf.d/default.conf', SERVER)], [8080]],
  ['a site beside the default one', [mount('conf.d/more.conf', SERVER)], [80, 8080]],
  ['a main file', [mount('nginx.conf', `events {} http { include mime.types; ${SERVER} }`)], [8080]],
  [
    'a main file with the sites',
    [mount('nginx.conf', `events {} http { include conf.d/*.conf; ${SERVER} }`)],
    [8080, 80],
  ],
  ['addresses and options', site('server { listen [::]:81 default_server; listen *:82; }'), [81, 82]],
  ['comments and strings', site('# listen 1;\nserver { listen 81; return 200 "}; listen 2; #"; }'), [81]],
  ['an include in a location', site('server { listen 81; location / { include fastcgi_params; } }'), [81]],
  [
    'a main file that ignores the sites',
    [mount('nginx.conf', `events {} http { ${SERVER} }`), ...site('server { listen 81; }')],
    [8080],
  ],
  [
    'a file that is no site',
    [mount('conf.d/more.conf', SERVER), mount('conf.d/old', 'server { listen 81; }')],
    [80, 8080],
  ],
  ['an upstream', site('upstream a { server 127.0.0.1:82; } server { listen 127.0.0.1:81; }'), [81]],
  ['variables and conditions', site(`server { set $a b#c; if ($a = ';') { return 200 $\{a}d; } listen\r\n81; }`), [81]],
  ['a quoted directive', site('server { listen 81; "listen" 82; }'), [81, 82]],
  ['a quoted port', site("server { listen '81'; }"), [81]],
  [
    'sites at the top of the main file',
    [mount('nginx.conf', 'events {} include conf.d/*.conf;'), ...site(`http { ${SERVER} }`)],
    [8080],
  ],
  ['another include', site('server { listen 81; include more.inc; }'), undefined],
  ['a server without listen', site(`${SERVER} server { root /a; }`), undefined],
  ['an address without a port', site('server { listen 81; listen localhost; }'), undefined],
  ['a placeholder', [mount('conf.d/more.conf', 'placeholder')], undefined],
  ['templates', [...site(SERVER), mount('templates', SERVER, 'a.conf.template')], undefined],
  ['a folder that an init container may fill', [WRITABLE], undefined],
]

/** The directives of a server on port 81, and whether a client from outside the pod can connect over IPv4. */
export const NGINX_ADDRESS_CASES: readonly [directives: string, mounts: MountedVolume[], isReachable: boolean][] = (
  [
    ['listen 127.0.0.1:81;', false],
    ['listen [::]:81;', false],
    ['listen [::]:81 ipv6only=off;', true],
    ['listen [::]:81; listen 81;', true],
    ['listen 127.0.0.1:81; listen 0.0.0.0:81;', true],
  ] as const
).map(([directives, isReachable]) => [directives, site(`server { ${directives} }`), isReachable])

const WHOLE_FILE = `events {}\nhttp { ${SERVER} }`
const isRefused = (name: string, place: string) => `"${name}" directive is not allowed here in /etc/nginx/${place}`

export const NGINX_ERROR_CASES: readonly [name: string, mounts: MountedVolume[], error: string][] = [
  ['a whole file among the sites', site(WHOLE_FILE), isRefused('events', 'conf.d/site.conf:1')],
  ['an http block among the sites', site(`# a\r\nhttp\r\n{ ${SERVER} }`), isRefused('http', 'conf.d/site.conf:3')],
  [
    'a whole file as the default site',
    [mount('conf.d/default.conf', `worker_processes 1;\n${WHOLE_FILE}`)],
    isRefused('worker_processes', 'conf.d/default.conf:1'),
  ],
  ['a location without a server', site('location / { return 200; }'), isRefused('location', 'conf.d/site.conf:1')],
  ['a bare server as the main file', [mount('nginx.conf', SERVER)], isRefused('server', 'nginx.conf:1')],
  ['a main file without events', [mount('nginx.conf', `http { ${SERVER} }`)], 'no "events" section in configuration'],
]
