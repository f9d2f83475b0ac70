#!/bin/sh
# page.sh KIB prints a health page like that of Spring Boot's actuator, with as many components as fit in KIB KiB.
# Decoding costs far more for each object and name than for each byte, so a page of padding would flatter a decoder.
set -eu
awk -v size=$(($1 * 1024)) 'BEGIN {
	kinds = split("diskSpace redis breaker ping discovery", name)
	details["diskSpace"] = "{\"total\":250685575168,\"free\":9130%d4096,\"threshold\":10485760,\"path\":\"/srv/app\",\"exists\":true}"
	details["redis"] = "{\"version\":\"7.2.%d\"}"
	details["breaker"] = "{\"failureRate\":0.25,\"bufferedCalls\":%d,\"failedCalls\":0,\"state\":\"CLOSED\"}"
	details["discovery"] = "{\"services\":[\"orders-%d\",\"billing\",\"search\"]}"

	page = "{\"status\":\"UP\",\"components\":{"
	ending = "\"db\":{\"status\":\"UP\",\"details\":{\"database\":\"PostgreSQL\",\"validationQuery\":\"isValid()\"}}}}"
	for (i = 0; ; i++) {
		kind = name[i % kinds + 1]
		component = "\"" kind i "\":{\"status\":\"UP\""
		if (kind in details) component = component ",\"details\":" sprintf(details[kind], i)
		component = component "},"
		if (length(page) + length(component) + length(ending) > size) break
		page = page component
	}
	printf "%s%s", page, ending
}'
