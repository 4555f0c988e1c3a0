/** The default configuration of the official images of nginx. See https://github.com/nginx/docker-nginx. */
import { readNginxConfiguration } from './nginx-configuration.ts'
import type { ImageLaunch, ServerStart, WebImage } from './types.ts'

const abridgePage = (title: string, heading: string): string =>
  `<!DOCTYPE html>\n<html>\n<head>\n<title>${title}</title>\n</head>\n<body>\n<h1>${heading}</h1>\n<!-- The rest of this page is not simulated. -->\n</body>\n</html>\n`

export const NGINX_SERVER: WebImage = {
  server: { kind: 'nginx', root: '/usr/share/nginx/html', port: 80 },
  command: /^(?:\/docker-entrypoint\.sh )?(?:\/usr\/sbin\/)?nginx -g daemon off;$/,
  configPaths: ['/etc/nginx', '/docker-entrypoint.d', '/docker-entrypoint.sh'],
  configVariable: 'NGINX_ENVSUBST_TEMPLATE_DIR',
  siteFolders: /^\/etc\/nginx\/(?:conf\.d|templates)(?:\/|$)/,
  pages: {
    'index.html': abridgePage('Welcome to nginx!', 'Welcome to nginx!'),
    '50x.html': abridgePage('Error', 'An error occurred.'),
  },
  writes: { cache: '/var/cache/nginx/client_temp', pid: '/var/run/nginx.pid' },
}

/** @param defaultPort The port of the image's own `default.conf`. */
export const startNginx =
  (defaultPort: number) =>
  ({ argv, config, files }: ImageLaunch): ServerStart => {
    const hasOwnCommand = argv.length > 0 && !NGINX_SERVER.command.test(argv.join(' '))
    // With these variables, the entry point may render any file, even the main one.
    const movesTemplates = config.envs.some(({ key }) => /^NGINX_ENVSUBST_\w+_DIR$/.test(key))
    return hasOwnCommand || movesTemplates ? {} : readNginxConfiguration(files, defaultPort)
  }
