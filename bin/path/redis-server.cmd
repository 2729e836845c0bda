@node "%~dp0redis-server" %*
