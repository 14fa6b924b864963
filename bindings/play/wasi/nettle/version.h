/* See md5.h. */
#pragma once

#define NETTLE_VERSION_MAJOR 4
