/**
 * The size of a C function's stack in PUC Lua, including its arguments (LUAI_MAXCSTACK). Redis's
 * libraries keep nested tables and results there and fail when it is full. Their counterparts here
 * count slots in order to raise the same errors at the same point.
 */
export const MAX_C_STACK = 8000;
