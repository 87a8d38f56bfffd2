# Embeds the web console. Its files are served as they are written, without a build step.
find_file(GREY_CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH
          DOC "chart.min.js of Chart.js 3, from the package libjs-chart.js" REQUIRED)
set(console_dir ${CMAKE_CURRENT_LIST_DIR}/console)
file(GLOB_RECURSE console_names CONFIGURE_DEPENDS RELATIVE ${console_dir}
     ${console_dir}/*.html ${console_dir}/*.js ${console_dir}/*.css ${console_dir}/*.svg)
set(console_pairs vendor/chart.js ${GREY_CHART_JS})
foreach(name IN LISTS console_names)
  list(APPEND console_pairs ${name} ${console_dir}/${name})
endforeach()
grey_embed_files(api_http_objects console_files ${console_pairs})
