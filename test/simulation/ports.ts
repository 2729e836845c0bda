/** Where each simulated server listens. */
export const SERVER_PORT = 6379;
export const BUS_PORT = 16_379;
/** `synchronous-port` */
export const GROUP_PORT = 7379;
